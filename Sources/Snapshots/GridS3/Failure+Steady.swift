import GridHTTPClient

extension HTTPCall.Failure {
    /// The error text with any remedy, and without the elapsed time, so that repeats of a failure are identical and are logged once.
    var steadyDetails: String {
        if isDistrusted { return details + "; for a private CA set snapshot.ca_file or AWS_CA_BUNDLE" }
        guard let start = details.firstRange(of: " after "),
            let end = [" ms", " milliseconds"].lazy.compactMap({
                details[start.upperBound...].firstRange(of: $0)
            })
            .first
        else { return details }
        return String(details[..<start.lowerBound] + details[end.upperBound...])
    }
}
