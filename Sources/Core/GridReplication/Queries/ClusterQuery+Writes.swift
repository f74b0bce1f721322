extension ClusterQuery {
    /// Whether the query removes entries.
    package var isUpdate: Bool {
        if case .flush = self { true } else if case .invalidate = self { true } else { false }
    }
}
