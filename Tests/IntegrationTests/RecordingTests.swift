import Foundation
import Testing

extension GridcachedTests {
    @Suite(
        "Recording and planning",
        .enabled(if: Built.requiresPython, "the libraries are not there; run .ci/setup --tests"))
    struct RecordingTests {
        @Test(
            "gridctl records both protocols at all nodes without keys or values, and gridsim plans from the file in gzip"
        )
        func recordAndPlan() async throws {
            let first = try ServerProcess.node("alpha", "--resp-memcached-addr", "127.0.0.1:0")
            let second = try ServerProcess.node("beta", seeds: [try await first.peerAddress()])
            try await second.waitFor("node.ready", "members=2")
            let script = """
                import gzip, json, redis, socket, subprocess, sys
                gridctl, gridsim, nodes, port, memcached = sys.argv[1:]
                command = [gridctl, 'record', '-', '--nodes', nodes, '--sample', '100%', '--duration', '1h']
                with subprocess.Popen(command, stdout=subprocess.PIPE) as recorder:
                    try:
                        lines = [recorder.stdout.readline() for _ in range(2)]
                        print(subprocess.run(command, capture_output=True).stderr.decode().split(': ')[-1].strip())
                        client = redis.Redis(port=int(port))
                        client.set('secret', 'hidden', ex=60), client.mget('secret', 'other')
                        with socket.create_connection(('127.0.0.1', int(memcached))) as text:
                            text.sendall(b'delete secret\\r\\n'), text.recv(99)
                        lines += [recorder.stdout.readline() for _ in range(4)]
                    finally:
                        recorder.kill()
                rows = [line.decode().split(',') for line in lines[2:]]
                print(sorted((row[1], row[3]) for row in rows), [row[4:6] for row in rows if row[1] == 'write'])
                trace = b''.join(lines)
                plan = subprocess.run([gridsim, 'plan', '-', '--json'], input=gzip.compress(trace), capture_output=True)
                print(json.loads(plan.stdout)['trace']['keys'], b'secret' in trace or b'hidden' in trace)
                """
            let arguments = [
                Built.program("gridctl").path, Built.program("gridsim").path,
                "\(try await first.httpAddress()),\(try await second.httpAddress())",
                "\(try await second.clientPort())",
                try await first.waitFor("memcached.listening").field("address").split(separator: ":").last
                    .map(String.init)!,
            ]

            let output = try await ExternalProgram(Built.python.path, ["-c", script] + arguments).finish()

            #expect(
                output == """
                    another recording is in progress on this node
                    [('delete', '6'), ('read', '5'), ('read', '6'), ('write', '6')] [['6', '60000']]
                    2 False

                    """)
        }
    }
}
