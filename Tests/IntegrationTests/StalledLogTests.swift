import Foundation
import Testing

extension GridcachedTests {
    @Suite("A stalled log")
    struct StalledLogTests {
        /// Fills the pipe of a node's log, and has the node log more than its buffer holds.
        private static let script = """
            import http.client, os, re, subprocess, sys
            reader, writer = os.pipe()
            node = subprocess.Popen([sys.argv[1], '--local-node-id', 'a', '--local-address', '127.0.0.1:0',
                '--resp-bind-addr', 'off', '--http-bind-addr', '127.0.0.1:0', '--virtual-nodes', '16',
                '--log-level', 'debug'], stderr=writer, env={})
            os.close(writer)
            try:
                log = os.fdopen(reader)
                port = next(line for line in log if 'http.listening' in line).split(':')[-1]
                client = http.client.HTTPConnection('127.0.0.1', int(port), timeout=20)
                def get(path):
                    client.request('GET', path)
                    return client.getresponse().read().decode()
                def dropped(): return int(re.search('^gridcache_dropped_log_lines_total (.*)', get('/metrics'), re.M)[1])
                for _ in range(100):
                    for _ in range(500): get('/nothing')
                    if dropped(): break
                assert dropped() and get('/livez').strip() == 'alive'
                if sys.argv[2] == 'resumes':
                    assert any('log.dropped lines=' in line for line in log)
                node.terminate()
                assert node.wait(20) == 0
                if sys.argv[2] == 'resumes':
                    assert 'node.stopped' in log.read()
                print('done')
            finally:
                node.kill()
            """

        @Test(
            "A node serves and exits while nobody reads its log, and tells a reader what was dropped",
            arguments: ["resumes", "stays away"])
        func stalled(reader: String) async throws {
            let output = try await ExternalProgram.run(
                "python3", "-c", Self.script, Built.program("gridcached").path, reader, within: .seconds(120))

            #expect(output == "done\n")
        }
    }
}
