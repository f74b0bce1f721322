// bash and zsh choose among the same cases, and differ in how they offer the result.

extension Shell {
    static func bashScript(for program: ProgramDescription) -> String {
        """
        # ~/.local/share/bash-completion/completions/\(program.name)
        _\(program.name)() {
            local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD-1]}
            local line="${COMP_WORDS[*]:1:COMP_CWORD-1}" IFS=$'\\n'
            COMPREPLY=()
        \(cases(of: program, offering: bashOffer))
        }
        complete -F _\(program.name) \(program.name)
        """
    }

    static func zshScript(for program: ProgramDescription) -> String {
        """
        #compdef \(program.name)
        # Install as _\(program.name) in a folder of $fpath, or source it after compinit.
        _\(program.name)() {
            local before=${words[CURRENT-1]} line="${words[2,CURRENT-1]}"
        \(cases(of: program, offering: zshOffer))
        }
        if [[ ${funcstack[1]} == _\(program.name) ]]; then
            _\(program.name) "$@"
        else
            compdef _\(program.name) \(program.name)
        fi
        """
    }

    /// Chooses by `$before`, the previous argument, and then by `$line`, all previous arguments.
    private static func cases(of program: ProgramDescription, offering offer: (Completion) -> String)
        -> String
    {
        let options = (program.options + program.commands.flatMap(\.options)).withoutRepeats
        let values = options.filter(\.requiresValue).map { "\($0.name)) \(offer($0.completion)); return ;;" }
        let commands = program.commands.map { command in
            let completion = (command.operand?.completion ?? .nothing).adding(command.options.map(\.name))
            return "'\(command.name) '*) \(offer(completion)) ;;"
        }
        let groups = program.firstWords.compactMap { first in
            let seconds = program.secondWords(after: first)
            return seconds.isEmpty ? nil : "'\(first) '*) \(offer(.words(seconds))) ;;"
        }
        let flags = program.options.map(\.name)
        let start = [
            "' ') \(offer(.words(program.firstWords + flags))) ;;", "-*) \(offer(.words(flags))) ;;",
        ]
        let byOption = ["case $before in"] + values.withoutRepeats + ["esac"]
        let byCommand = [#"case "$line " in"#] + commands + groups + start + ["esac"]
        return (byOption + byCommand).map { "    \($0)" }.joined(separator: "\n")
    }

    private static func bashOffer(_ completion: Completion) -> String {
        var steps: [String] = []
        if !completion.words.isEmpty {
            let words = completion.words.joined(separator: " ")
            steps.append(#"COMPREPLY+=($(IFS=' ' compgen -W '\#(words)' -- "$word"))"#)
        }
        if let paths = completion.paths {
            steps.append("compopt -o filenames 2>/dev/null")
            steps.append(#"COMPREPLY+=($(compgen \#(paths == .files ? "-f" : "-d") -- "$word"))"#)
        }
        return steps.isEmpty ? ":" : steps.joined(separator: "; ")
    }

    private static func zshOffer(_ completion: Completion) -> String {
        var sources: [String] = []
        if !completion.words.isEmpty {
            sources.append("'words:word:(\(completion.words.joined(separator: " ")))'")
        }
        if let paths = completion.paths {
            sources.append(paths == .files ? "'files:file:_files'" : "'directories:folder:_files -/'")
        }
        return sources.isEmpty ? ":" : "_alternative " + sources.joined(separator: " ")
    }
}
