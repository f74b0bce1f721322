/// The page at `/`, which is self-contained and fetches all its data from the node that serves it.
///
/// Its parts are readable files beside this one.
package enum Dashboard {
    /// Forbids external resources and framing, because the page can look up entries.
    private static let policy =
        "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; img-src data:; connect-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

    static let response = HTTPResponse(.ok, contentType: "text/html; charset=utf-8", body: Array(page.utf8))
        .with("Content-Security-Policy", policy)

    private static var page: String {
        let script = [
            PackageResources.page_js, PackageResources.ring_js, PackageResources.members_js,
            PackageResources.numbers_js, PackageResources.dashboard_js,
        ]
        return text(PackageResources.dashboard_html)
            .replacing("{{style}}", with: text(PackageResources.dashboard_css))
            .replacing("{{script}}", with: script.map(text).joined(separator: "\n"))
    }

    private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}
