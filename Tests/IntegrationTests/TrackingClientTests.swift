import Foundation
import Testing

extension GridcachedTests {
    @Suite(
        "Clients that are told what happens",
        .enabled(if: Built.requiresPython, "the libraries are not there; run .ci/setup --tests"))
    struct TrackingClientTests {
        private func run(_ script: String, _ nodes: ServerProcess...) async throws -> String {
            var ports: [String] = []
            for node in nodes { ports.append("\(try await node.clientPort())") }
            return try await ExternalProgram(Built.python.path, ["-c", script] + ports).finish()
        }

        /// Two nodes that have shared the slots; with one copy of each key, about half of them belong to the other node.
        private func pair(replicaCount: Int = 1, keyEvents: String = "") async throws -> (
            ServerProcess, ServerProcess
        ) {
            let first = try ServerProcess.node(
                "alpha", "--replica-count", "\(replicaCount)", "--resp-key-events", keyEvents)
            let second = try ServerProcess.node(
                "beta", seeds: [try await first.peerAddress()], "--replica-count", "\(replicaCount)",
                "--resp-key-events", keyEvents)
            try await second.waitFor("node.ready")
            try await first.waitFor("member.joined", "member=beta")
            let output = try await run(
                """
                import redis, sys, time
                nodes = [redis.Redis(port=int(port)) for port in sys.argv[1:]]
                deadline = time.time() + 30
                while sum(node.info()['synced_slots'] for node in nodes) != 16384 * \(replicaCount) or nodes[1].info()['synced_slots'] == 0:
                    assert time.time() < deadline
                    time.sleep(0.01)
                """, first, second)
            try #require(output == "", "\(output)")
            return (first, second)
        }

        @Test("redis-py keeps what it reads, and forgets it when any node changes it or it expires")
        func clientSideCache() async throws {
            let (first, second) = try await pair()

            let output = try await run(
                """
                import redis, sys, time
                from redis.cache import CacheConfig
                ports = [int(port) for port in sys.argv[1:]]
                reader = redis.Redis(port=ports[0], protocol=3, cache_config=CacheConfig(), decode_responses=True)
                writer = redis.Redis(port=ports[1])
                def wait(condition):
                    deadline = time.time() + 5
                    while not condition():
                        assert time.time() < deadline, condition
                        time.sleep(0.01)
                keys = [f'k{number}' for number in range(40)]
                for key in keys: writer.set(key, 'old')
                wait(lambda: [reader.get(key) for key in keys] == ['old'] * 40)
                assert reader.get_cache().size == 40, reader.get_cache().size
                for key in keys: writer.set(key, 'new')
                wait(lambda: [reader.get(key) for key in keys] == ['new'] * 40)
                writer.set('short', 'x', px=500)
                wait(lambda: reader.get('short') == 'x')
                wait(lambda: reader.get('short') is None)
                print('done')
                """, first, second)

            #expect(output == "done\n", "\(output)")
        }

        @Test(
            "One connection is told of all keys with a prefix that others have read, whichever node owns them"
        )
        func broadcast() async throws {
            let (first, second) = try await pair()

            let output = try await run(
                """
                import redis, sys
                reader, writer = [redis.Redis(port=int(port)) for port in sys.argv[1:]]
                listener = redis.Connection(port=int(sys.argv[1]), protocol=2, socket_timeout=8)
                def ask(*words):
                    listener.send_command(*words)
                    return listener.read_response()
                ask('CLIENT', 'TRACKING', 'ON', 'REDIRECT', ask('CLIENT', 'ID'), 'BCAST', 'PREFIX', 'k')
                ask('SUBSCRIBE', '__redis__:invalidate')
                keys = {b'k%d' % number for number in range(20)}
                for key in keys: reader.mget(key, b'other' + key)
                for key in keys: writer.mset({b'other' + key: 1, key: 1})
                told = set()
                while told < keys: told.update(listener.read_response()[2])
                assert told == keys, told
                for key in keys: reader.pipeline().get(key).execute()
                for key in keys: writer.set(key, 2)
                told = set()
                while told < keys: told.update(listener.read_response()[2])
                print('done')
                """, first, second)

            #expect(output == "done\n", "\(output)")
        }

        @Test("Each event of a key is published once, whichever nodes hold it")
        func keyEvents() async throws {
            let (first, second) = try await pair(replicaCount: 2, keyEvents: "EAn")

            let output = try await run(
                """
                import redis, sys
                reader, writer = [redis.Redis(port=int(port), db=3, decode_responses=True) for port in sys.argv[1:]]
                listener = reader.pubsub()
                listener.psubscribe('__keyevent@3__:*')
                listener.get_message(timeout=10)
                def events(count):
                    messages = [listener.get_message(timeout=10) for _ in range(count)]
                    return sorted((message['data'], message['channel'].split(':')[1]) for message in messages)
                for key in 'abcdef': writer.set(key, 1, px=2000)
                heard = events(24)
                assert heard == [(key, word) for key in 'abcdef' for word in ['expire', 'expired', 'new', 'set']], heard
                writer.incr('last')
                writer.delete('last')
                assert events(3) == [('last', 'del'), ('last', 'incrby'), ('last', 'new')]
                print('done')
                """, first, second)

            #expect(output == "done\n", "\(output)")
        }

        @Test(
            "A key space keeps to its limit, clients hear of what it evicts, and INFO tells of memory, times and errors"
        )
        func statistics() async throws {
            let node = try ServerProcess.node("alpha", "--resp-database-limits", "1:64KiB")
            try await node.waitFor("node.ready")

            let output = try await run(
                """
                import os, redis, sys
                client = redis.Redis(port=int(sys.argv[1]), db=1)
                client.mset({f'{number:03}': 'x' * 95 for number in range(1000)})
                client.config_set('latency-tracking-info-percentiles', '0.0 99.5')
                client.pipeline().set('a', 'x').incr('a').delete('a').execute(raise_on_error=False)
                info = client.info('all')
                assert (info['db1']['keys'], info['used_memory_db1']) == (512, 65536), info
                assert 0 < info['latency_percentiles_usec_mset']['p0'] <= info['latency_percentiles_usec_mset']['p99.5']
                assert [info['cmdstat_' + name]['failed_calls'] for name in ['set', 'incrby', 'exec']] == [0, 1, 0]
                assert redis.Redis(port=int(sys.argv[1])).dbsize() == 0
                tracker = redis.Connection(port=int(sys.argv[1]), db=1, protocol=3, socket_timeout=10)
                client.set('small', 1)
                for command in ['CLIENT TRACKING ON', 'GET small']:
                    tracker.send_command(*command.split())
                    tracker.read_response()
                client.set('large', os.urandom(65500))
                assert b'small' in tracker._sock.recv(100)
                try: client.rename('large', 'a name with which it does not fit')
                except redis.ResponseError: pass
                assert client.strlen('large') == 65500
                print('done')
                """, node)

            #expect(output == "done\n", "\(output)")
        }

        @Test("With a timeout an idle client is cut off, and one that listens is not")
        func idleClients() async throws {
            let node = try ServerProcess.node("alpha")
            try await node.waitFor("node.ready")

            let output = try await run(
                """
                import redis, socket, sys
                port = int(sys.argv[1])
                listener = redis.Redis(port=port).pubsub()
                listener.subscribe('news')
                redis.Redis(port=port).config_set('timeout', 1)
                assert socket.create_connection(('127.0.0.1', port), timeout=20).recv(1) == b''
                assert redis.Redis(port=port).publish('news', 1) == 1
                print('done')
                """, node)

            #expect(output == "done\n", "\(output)")
        }

        @Test("MONITOR shows what other clients of the node ask")
        func monitor() async throws {
            let node = try ServerProcess.node("alpha")
            try await node.waitFor("node.ready")

            let output = try await run(
                """
                import redis, sys
                port = int(sys.argv[1])
                with redis.Redis(port=port, db=2).monitor() as monitor:
                    other = redis.Redis(port=port)
                    other.set('a', 'b c')
                    for command in monitor.listen():
                        if command['command'] == 'SET a b c': break
                    assert command['db'] == 0 and command['client_address'] == '127.0.0.1', command
                    other.eval("return redis.call('get', 'a')", 0)
                    lines = [monitor.next_command() for _ in range(2)]
                    assert (lines[1]['client_type'], lines[1]['command']) == ('lua', 'get a'), lines
                print('done')
                """, node)

            #expect(output == "done\n", "\(output)")
        }
    }
}
