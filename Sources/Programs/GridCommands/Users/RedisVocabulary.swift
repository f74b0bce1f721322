/// The commands and categories that an ACL file of Redis or Valkey may name, whether or not they exist here.
///
/// A rule about one that does not exist has no effect. Other unknown names are refused: a misspelt `-flushall` must not pass.
struct RedisVocabulary {
    private static let categories = """
        keyspace read write set sortedset list hash string bitmap hyperloglog geo stream pubsub admin fast
        slow blocking dangerous connection transaction scripting json search timeseries bloom cuckoo cms topk
        tdigest
        """

    private static let commands = """
        acl|deluser acl|dryrun acl|genpass acl|load acl|log acl|save acl|setuser bgrewriteaof bitcount
        bitfield bitfield_ro bitop bitpos blmove blmpop blpop brpop brpoplpush bzmpop bzpopmax bzpopmin
        client|capa client|import-source cluster|addslots cluster|addslotsrange cluster|bumpepoch
        cluster|count-failure-reports cluster|countkeysinslot cluster|delslots cluster|delslotsrange
        cluster|failover cluster|flushslots cluster|forget cluster|getkeysinslot cluster|links cluster|meet
        cluster|myshardid cluster|replicas cluster|replicate cluster|reset cluster|saveconfig
        cluster|set-config-epoch cluster|setslot cluster|slaves cluster|slot-stats commandlog
        command|getkeysandflags config|rewrite debug delex delifeq digest dump failover fcall fcall_ro
        function geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro
        geosearch geosearchstore getbit hdel hexists hexpire hexpireat hexpiretime hget hgetall hgetdel hgetex
        hincrby hincrbyfloat hkeys hlen hmget hmset hpersist hpexpire hpexpireat hpexpiretime hpttl hrandfield
        hscan hset hsetex hsetnx hstrlen httl hvals latency|doctor latency|graph latency|histogram lcs lindex
        linsert llen lmove lmpop lolwut lpop lpos lpush lpushx lrange lrem lset ltrim memory|doctor
        memory|malloc-stats memory|purge memory|stats migrate module msetex pfadd pfcount pfdebug pfmerge
        pfselftest psync pubsub|shardchannels pubsub|shardnumsub replconf replicaof restore restore-asking
        rpop rpoplpush rpush rpushx sadd save scard script|debug script|show sdiff sdiffstore setbit shutdown
        sinter sintercard sinterstore sismember slaveof smembers smismember smove sort sort_ro spop spublish
        srandmember srem sscan ssubscribe sunion sunionstore sunsubscribe swapdb sync vadd vcard vdim vemb
        vgetattr vinfo vismember vlinks vrandmember vrem vsetattr vsim wait waitaof xack xackdel xadd
        xautoclaim xclaim xdel xdelex xgroup xinfo xlen xpending xrange xread xreadgroup xrevrange xsetid
        xtrim zadd zcard zcount zdiff zdiffstore zincrby zinter zintercard zinterstore zlexcount zmpop zmscore
        zpopmax zpopmin zrandmember zrange zrangebylex zrangebyscore zrangestore zrank zrem zremrangebylex
        zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore
        zunion zunionstore
        """

    /// The commands for which any subcommand name is accepted.
    private static let containers = ["commandlog|", "function|", "module|", "xgroup|", "xinfo|"]
    private static let modulePrefixes = ["bf.", "cf.", "cms.", "ft.", "json.", "tdigest.", "topk.", "ts."]

    private let names = Set(
        categories.split(whereSeparator: \.isWhitespace).map { "@" + $0 }
            + commands.split(whereSeparator: \.isWhitespace).map(String.init))

    static let standard = RedisVocabulary()

    /// Whether Redis has a command of this lower-case name, or a category if it begins with `@`.
    func contains(_ name: String) -> Bool {
        names.contains(name) || (Self.containers + Self.modulePrefixes).contains { name.hasPrefix($0) }
    }
}
