/// A shell for which a program prints a completion script.
package enum Shell: String, CaseIterable, Sendable {
    case bash
    case zsh
    case fish

    /// The script that completes the arguments of `program`; a comment at its top says where to install it.
    package func completionScript(for program: ProgramDescription) -> String {
        switch self {
        case .bash: Self.bashScript(for: program)
        case .zsh: Self.zshScript(for: program)
        case .fish: Self.fishScript(for: program)
        }
    }
}
