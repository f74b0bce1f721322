import GridDocument

/// Why an input is not a valid value for its setting.
struct RefusedInput: Error {
    let problem: ScalarProblem
    /// The position of the offending node in its file.
    let position: DocumentPosition
}

/// A value that was given for a setting and has not been parsed yet.
struct SettingAssignment {
    /// The index into ``Setting/all``.
    let index: Int
    var input: DocumentNode
    let origin: SettingOrigin
}

extension DocumentNode {
    /// The value of a flag or an environment variable, whose position is never shown.
    init(argument text: String) {
        self.init(.scalar(text, isQuoted: true), at: DocumentPosition(line: 1, column: 1))
    }
}

/// What one source of settings says, and what is wrong with it.
struct SettingLayer {
    var assignments: [SettingAssignment] = []
    var gridKVAssignments: [GridKVAssignment] = []
    var problems: [ConfigurationProblem] = []
    var warnings: [ConfigurationProblem] = []

    /// The layer with the variables in its values expanded.
    func expanded(by expansion: VariableExpansion) -> SettingLayer {
        var layer = self
        for index in assignments.indices {
            layer.assignments[index].input = expansion.expanding(assignments[index].input)
        }
        for index in gridKVAssignments.indices {
            layer.gridKVAssignments[index].input = expansion.expanding(gridKVAssignments[index].input)
        }
        return layer
    }
}
