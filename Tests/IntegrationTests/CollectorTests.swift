import Foundation
import Testing

extension GridcachedTests {
    @Suite("A collector of OpenTelemetry")
    struct CollectorTests {
        /// Turns the first message down, and prints about the others what a test wants to know.
        private static let collector = """
            import http.server, json
            class Collector(http.server.BaseHTTPRequestHandler):
                count = 0
                def do_POST(self):
                    message = json.loads(self.rfile.read(int(self.headers['Content-Length'])))
                    Collector.count += 1
                    self.send_response(503 if Collector.count == 1 else 200)
                    self.end_headers()
                    metrics = message['resourceMetrics'][0]['scopeMetrics'][0]['metrics']
                    ready = [m['gauge']['dataPoints'][0]['asInt'] for m in metrics if m['name'] == 'gridcache_ready']
                    if Collector.count > 1: print('taken', self.path, self.headers['X-Tenant'], ready[0], flush=True)
                def log_message(self, *arguments): pass
            server = http.server.HTTPServer(('127.0.0.1', 0), Collector)
            print('port', server.server_port, flush=True)
            server.serve_forever()
            """

        @Test(
            "A node sends its metrics, and tries again when the collector is busy, with the header that its file holds after SIGHUP"
        )
        func metrics() async throws {
            let collector = try ExternalProgram("python3", ["-c", Self.collector])
            let port = try await collector.word(after: "port")
            let headers = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
                .path
            defer { try? FileManager.default.removeItem(atPath: headers) }
            try SecretFile.write("X-Tenant: shop\n", to: headers)

            let node = try ServerProcess.node(
                "solo", "--otlp-endpoint", "http://127.0.0.1:\(port)", "--otlp-interval", "1s",
                "--otlp-headers-file", headers)

            try await node.waitFor("otlp.failing")
            try await node.waitFor("otlp.recovered")
            let isReady = try await collector.word(after: "taken /v1/metrics shop")
            #expect(["0", "1"].contains(isReady))

            try SecretFile.write("X-Tenant: other\n", to: headers)
            node.send(SIGHUP)
            _ = try await collector.word(after: "taken /v1/metrics other")
        }

        @Test(
            "Data points that a collector rejects in a successful response are logged, and a mere remark is not"
        )
        func partialSuccess() async throws {
            let script = """
                import http.server, json
                answers = [{'rejectedDataPoints': '3', 'errorMessage': 'too old'}]
                class Collector(http.server.BaseHTTPRequestHandler):
                    def do_POST(self):
                        self.rfile.read(int(self.headers['Content-Length']))
                        self.send_response(200)
                        self.end_headers()
                        partial = answers.pop() if answers else {'errorMessage': 'a remark'}
                        self.wfile.write(json.dumps({'partialSuccess': partial}).encode())
                server = http.server.HTTPServer(('127.0.0.1', 0), Collector)
                print('port', server.server_port, flush=True)
                server.serve_forever()
                """
            let collector = try ExternalProgram("python3", ["-c", script])
            let port = try await collector.word(after: "port")
            let node = try ServerProcess.node(
                "solo", "--otlp-endpoint", "http://127.0.0.1:\(port)", "--otlp-interval", "1s")

            #expect(try await node.waitFor("otlp.failing").contains("rejected 3 data points: too old"))
            try await node.waitFor("otlp.recovered")
            withExtendedLifetime(collector) {}
        }
    }
}
