# frozen_string_literal: true

# redis-rb with its default settings.
require 'redis'

nodes = ENV.fetch('PORTS').split(',').map { |port| { host: '127.0.0.1', port: Integer(port) } }
client =
  case ARGV[0]
  when 'sentinel' then Redis.new(url: 'redis://mymaster', sentinels: nodes)
  when 'cluster' then Redis.new(cluster: nodes)
  else Redis.new(nodes.first)
  end

$stdout.sync = true
100_000.times do |number|
  key = "ruby:#{number / 2 % 80}"
  begin
    number.odd? ? client.get(key) : client.set(key, number)
    puts 'ok'
  rescue Redis::BaseError => e
    puts e.inspect.lines.first
  end
  sleep 0.01
end
