import Foundation
import Testing

extension GridcachedTests {
    @Suite(
        "Changes that belong together",
        .enabled(if: Built.requiresPython, "the libraries are not there; run .ci/setup --tests"))
    struct ScriptedClientTests {
        /// Clients change the same two keys, always both, and look at them meanwhile.
        private static let script = """
            import redis, sys, threading
            a_key, b_key = sys.argv[1:3]
            ports = [int(port) for port in sys.argv[3:]]
            rounds, errors = 60, []
            both = 'redis.call("INCR", KEYS[1]) return redis.call("INCR", KEYS[2])'
            def work(port, kind):
                try:
                    r = redis.Redis(port=port, decode_responses=True)
                    for number in range(rounds):
                        if kind == 'lock':
                            with r.lock('lock', timeout=30, sleep=0.001): pass
                        elif kind == 'script':
                            r.eval(both, 2, a_key, b_key)
                        elif kind == 'multi':
                            r.pipeline().incr(a_key).incr(b_key).execute()
                        else:
                            a, b = r.pipeline().get(a_key).get(b_key).execute()
                            assert a == b, (a, b)
                except Exception as error: errors.append((port, kind, repr(error)))
            kinds = ['script', 'multi', 'look', 'lock']
            threads = [threading.Thread(target=work, args=(port, kind)) for port in ports for kind in kinds]
            for thread in threads: thread.start()
            for thread in threads: thread.join()
            assert not errors, errors
            r = redis.Redis(port=ports[0], decode_responses=True)
            found = r.pipeline().get(a_key).get(b_key).execute()
            assert found == [str(4 * rounds)] * 2, found
            print('done')
            """

        @Test("Clients of two nodes never see or leave half of a transaction or a script")
        func together() async throws {
            let first = try ServerProcess.node("alpha")
            let second = try ServerProcess.node("beta", seeds: [try await first.peerAddress()])
            try await second.waitFor("node.ready")
            try await first.waitFor("member.joined", "member=beta")

            let output = try await ExternalProgram.run(
                Built.python.path, "-c", Self.script, "{t}a", "{t}b", "\(try await first.clientPort())",
                "\(try await second.clientPort())")

            #expect(output == "done\n", "\(output)")
        }

        @Test("Clients of a node that is alone do the same with keys of several slots")
        func alone() async throws {
            let node = try ServerProcess.node("alpha")
            try await node.waitFor("node.ready")
            let port = try await node.clientPort()

            let output = try await ExternalProgram.run(
                Built.python.path, "-c", Self.script, "a", "b", "\(port)", "\(port)")

            #expect(output == "done\n", "\(output)")
        }
    }
}
