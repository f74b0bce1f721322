private let commandNames = """
    HDEL HEXISTS HGET HGETALL HINCRBY HINCRBYFLOAT HKEYS HLEN HMGET HMSET HRANDFIELD HSCAN HSET HSETNX HSTRLEN HVALS \
    SADD SCARD SDIFF SDIFFSTORE SINTER SINTERCARD SINTERSTORE SISMEMBER SMEMBERS SMISMEMBER SMOVE SPOP SRANDMEMBER \
    SREM SSCAN SUNION SUNIONSTORE BZMPOP BZPOPMAX BZPOPMIN ZADD ZCARD ZCOUNT ZDIFF ZDIFFSTORE ZINCRBY ZINTER \
    ZINTERCARD ZINTERSTORE ZLEXCOUNT ZMPOP ZMSCORE ZPOPMAX ZPOPMIN ZRANDMEMBER ZRANGE ZRANGEBYLEX ZRANGEBYSCORE \
    ZRANGESTORE ZRANK ZREM ZREMRANGEBYLEX ZREMRANGEBYRANK ZREMRANGEBYSCORE ZREVRANGE ZREVRANGEBYLEX \
    ZREVRANGEBYSCORE ZREVRANK ZSCAN ZSCORE ZUNION ZUNIONSTORE BLMOVE BLMPOP BLPOP BRPOP BRPOPLPUSH LINDEX LINSERT \
    LLEN LMOVE LMPOP LPOP LPOS LPUSH LPUSHX LRANGE LREM LSET LTRIM RPOP RPOPLPUSH RPUSH RPUSHX \
    MULTI EXEC WATCH DEL RENAME COPY MOVE EXPIRE PERSIST TYPE GET SET APPEND HELLO SORT SORT_RO
    """.split(separator: " ")

/// It makes a collection large.
private let longWord = Substring(String(repeating: "x", count: 1_100))

private let words =
    """
    h s z l k h s z l a b 0 1 2 3 -1 -2 1.5 inf -inf nan (1 [a (b - + * "" 9223372036854775807 \
    -9223372036854775808 -9223372036854775807 1e308 NX XX GT LT CH INCR REV BYSCORE BYLEX LIMIT WITHSCORES WITHSCORE \
    WITHVALUES NOVALUES MATCH COUNT WEIGHTS AGGREGATE MIN MAX LEFT RIGHT BEFORE RANK MAXLEN REPLACE BY GET STORE ALPHA DESC
    """.split(separator: " ") + [longWord]

/// Has the host answer commands on keys of every type; the first byte chooses whether the collections are large, and
/// whether the commands are lines of text or arrays, as clients send them.
///
/// Of the other bytes the first, and each behind one from 224 on, chooses a command, and the rest its arguments.
func serveCollectionCommands(_ bytes: Span<UInt8>, at host: ClientHost) {
    guard !bytes.isEmpty else { return }
    let last = bytes[0] % 2 == 0 ? "b" : longWord
    var text = "SET k 1\nHSET h a 1 \(last) 2\nSADD s a \(last)\nZADD z 1 a 2 \(last)\nRPUSH l a \(last) a\n"
    var isAtName = true
    for index in 1..<min(bytes.count, 128) {
        let choice = Int(bytes[index])
        text +=
            isAtName
            ? commandNames[choice % commandNames.count]
            : choice < 224 ? " " + words[choice % words.count] : "\n"
        isAtName = !isAtName && choice >= 224
    }
    let stream = Array(
        (bytes[0] & 2 == 0 ? text + "\n" : text.split(separator: "\n").map(array).joined()).utf8)
    host.serve(stream.span)
}

private func array(of line: Substring) -> String {
    let arguments = line.split(separator: " ").map { $0 == "\"\"" ? "" : $0 }
    return "*\(arguments.count)\r\n" + arguments.map { "$\($0.utf8.count)\r\n\($0)\r\n" }.joined()
}
