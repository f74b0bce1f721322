import GridCache
import GridIdentity

/// Invalidates a tag at `/v1/tags/TAG`, and clears a namespace at `/v1/namespaces/NAME`.
struct InvalidationRoute {
    let cache: GridCache
    let isOfNamespace: Bool

    func response(to request: HTTPRequest, encodedName: Substring) async -> HTTPResponse {
        guard request.method == "DELETE" else { return .notAllowed("use DELETE to invalidate", "DELETE") }
        guard let name = PercentCoding.text(encodedName), !name.isEmpty, !encodedName.contains("/"),
            request.parameters.isEmpty
        else {
            return .text(
                .badRequest, "the name must be percent-encoded UTF-8: '/' is %2F, '?' is %3F, and '%' is %25")
        }
        do throws(GridCacheError) {
            if isOfNamespace {
                try await cache.clear(namespace: name)
            } else {
                try await cache.invalidate(tag: name)
            }
            return HTTPResponse(.noContent)
        } catch {
            return .text(error.status, "\(error)")
        }
    }
}
