# Dalli, the memcached client of Rails, which speaks the binary protocol.

require 'dalli'

Dalli.logger.level = Logger::FATAL
SERVERS = ENV.fetch('MEMCACHED_PORTS').split(',').map { |port| "127.0.0.1:#{port}" }

def clients
  SERVERS.map { |server| Dalli::Client.new(server, namespace: 'app', socket_timeout: 10) }
end

def expect(actual, expected)
  raise "got #{actual.inspect[0, 200]}, expected #{expected.inspect[0, 200]}" unless actual == expected
end

# For a read through another node than the write, and for an expiry.
def eventually(expected)
  250.times do
    return if yield == expected

    sleep 0.02
  end
  expect(yield, expected)
end

SCENARIOS = {
  'items' => lambda do
    first, second = clients
    values = (1..200).to_h { |number| ["key#{number}", { number: number }] }
    first.multi { values.each { |key, value| first.set(key, value, 100) } }
    expect(first.get_multi(*values.keys, 'missing'), values)
    eventually(values) { second.get_multi(values.keys) }
    expect([second.add('key1', 1), second.fetch('key2') { 5 }, second.fetch('new') { 5 }], [false, { number: 2 }, 5])
    first.set('text', 'b', 0, raw: true)
    expect([second.append('text', 'c'), second.prepend('text', 'a'), second.get('text')], [true, true, 'abc'])
    expect([first.delete('key1'), first.get('key1'), first.gat('key2', 1)], [true, nil, { number: 2 }])
    eventually(nil) { second.get('key2') }
    expect(first.stats.values.first.key?('curr_items'), true)
    first.flush
    eventually({}) { second.get_multi(values.keys) }
  end,

  'counters_and_cas_lose_no_update' => lambda do
    threads = clients.map do |client|
      Thread.new do
        client.add('list', [])
        20.times { raise 'cas never succeeds' unless 2000.times.any? { client.cas('list') { |list| list + [0] } } }
        Array.new(25) { client.incr('count', 1, 100, 1) }
      end
    end
    expect(threads.flat_map(&:value).sort, (1..25 * SERVERS.size).to_a)
    reader = clients.first
    eventually(20 * SERVERS.size) { reader.get('list').size }
  end,

  'touch_keeps_the_token' => lambda do
    first, second, third = clients
    token = first.set('key', 'old')
    expect([second.touch('key', 100), second.get_cas('key')], [true, ['old', token]])
    expect([third.set_cas('key', 'new', token).positive?, first.set_cas('key', 'newer', token)], [true, false])
  end,

  'sasl' => lambda do
    connect = lambda do |password|
      Dalli::Client.new("127.0.0.1:#{ENV.fetch('SASL_PORT')}", username: ENV.fetch('SASL_USER'), password: password)
    end
    expect(connect.call(ENV.fetch('SASL_PASSWORD')).then { |client| client.set('key', 1) && client.get('key') }, 1)
    begin
      connect.call('wrong').get('key')
      raise 'a wrong password was accepted'
    rescue Dalli::DalliError => e
      expect(e.message.match?(/authenticat/i), true)
    end
  end
}.freeze

ARGV.empty? ? puts(SCENARIOS.keys) : SCENARIOS.fetch(ARGV.first).call
