/// What redis-server 7.0.15 answered to scripts; see `recordedConversations` for the notation.
let recordedScripts: [RecordedConversation] = [
    RecordedConversation(
        "EVAL: replies",
        [
            Exchange("EVAL return·1 0", ":1\r\n"),
            Exchange("EVAL return·3.99 0", ":3\r\n"),
            Exchange("EVAL return·-3.99 0", ":-3\r\n"),
            Exchange("EVAL return·'a' 0", "$1\r\na\r\n"),
            Exchange("EVAL return·true 0", ":1\r\n"),
            Exchange("EVAL return·false 0", "$-1\r\n", "_\r\n"),
            Exchange("EVAL return·nil 0", "$-1\r\n", "_\r\n"),
            Exchange("EVAL return·{1,2,'x',nil,4} 0", "*3\r\n:1\r\n:2\r\n$1\r\nx\r\n"),
            Exchange("EVAL return·{1,{2,3},{}} 0", "*3\r\n:1\r\n*2\r\n:2\r\n:3\r\n*0\r\n"),
            Exchange("EVAL return·{ok='fine'} 0", "+fine\r\n"),
            Exchange("EVAL return·{err='bad'} 0", "-bad\r\n"),
            Exchange("EVAL return·redis.error_reply('bad') 0", "-ERR bad\r\n"),
            Exchange("EVAL return·redis.error_reply('MY·bad') 0", "-MY bad\r\n"),
            Exchange("EVAL return·redis.error_reply('-MY·bad') 0", "-MY bad\r\n"),
            Exchange("EVAL return·redis.error_reply(1) 0", "-ERR wrong number or type of arguments\r\n"),
            Exchange("EVAL return·redis.status_reply('good') 0", "+good\r\n"),
            Exchange("EVAL return·redis.error_reply('-bad') 0", "-ERR bad\r\n"),
            Exchange("EVAL return·{double=3.5} 0", "$3\r\n3.5\r\n", ",3.5\r\n"),
            Exchange("EVAL return·{double=1/0} 0", "$3\r\ninf\r\n", ",inf\r\n"),
            Exchange("EVAL return·{double='3.5'} 0", "*0\r\n"),
            Exchange(
                "EVAL return·{big_number='12345678901234567890'} 0", "$20\r\n12345678901234567890\r\n",
                "(12345678901234567890\r\n"),
            Exchange(
                "EVAL return·{map={a={set={b=1}}}} 0", "*2\r\n$1\r\na\r\n*1\r\n$1\r\nb\r\n",
                "%1\r\n$1\r\na\r\n~1\r\n$1\r\nb\r\n"),
            Exchange(
                "EVAL redis.setresp(3)·return·{true,false} 0", "*2\r\n:1\r\n:0\r\n", "*2\r\n#t\r\n#f\r\n"),
            Exchange("EVAL redis.setresp(3)·return·type(redis.call('get','missing')) 0", "$3\r\nnil\r\n"),
            Exchange(
                "EVAL redis.setresp(3)·local·c=redis.call·c('hset','{3}h','a','x')·c('sadd','{3}s','m')·c('zadd','{3}z',1.5,'m')·local·r={c('hgetall','{3}h').map.a,tostring(c('smembers','{3}s').set.m),c('zscore','{3}z','m').double*2}·c('del','{3}h','{3}s','{3}z')·return·r 0",
                "*3\r\n$1\r\nx\r\n$4\r\ntrue\r\n:3\r\n"),
            Exchange(
                "EVAL return·redis.setresp(4) 0",
                "-ERR RESP version must be 2 or 3. script: 921c0a48021d97dfd5884aeea41875972c7804d9, on @user_script:1.\r\n"
            ),
            Exchange("EVAL return·1/0 0", ":-9223372036854775808\r\n"),
            Exchange("EVAL return·function()·end 0", "$-1\r\n", "_\r\n"),
            Exchange(
                "EVAL return·{KEYS[1],ARGV[1],#KEYS,#ARGV} 1 k v w",
                "*4\r\n$1\r\nk\r\n$1\r\nv\r\n:1\r\n:2\r\n"),
        ]),
    RecordedConversation(
        "EVAL: commands",
        [
            Exchange("EVAL return·redis.call('set',KEYS[1],ARGV[1]) 1 k 5", "+OK\r\n"),
            Exchange("EVAL return·redis.call('get',KEYS[1]) 1 k", "$1\r\n5\r\n"),
            Exchange("EVAL return·redis.call('get',KEYS[1]) 1 missing", "$-1\r\n", "_\r\n"),
            Exchange(
                "EVAL return·{redis.call('get',KEYS[1])+1,redis.call('incr',KEYS[1])} 1 k",
                "*2\r\n:6\r\n:6\r\n"),
            Exchange("EVAL return·redis.call('get','k') 0", "$1\r\n6\r\n"),
            Exchange(
                "EVAL redis.call('set',KEYS[1],'x','PX',5000)·return·redis.call('ttl',KEYS[1]) 1 k", ":5\r\n"),
            Exchange("GET k", "$1\r\nx\r\n"),
            Exchange(
                "EVAL return·redis.call('mget',KEYS[1],KEYS[2]) 2 {t}a {t}b", "*2\r\n$-1\r\n$-1\r\n",
                "*2\r\n_\r\n_\r\n"),
            Exchange("EVAL return·redis.call('ping') 0", "+PONG\r\n"),
            Exchange("EVAL return·redis.call('set',KEYS[1],12.5) 1 n", "+OK\r\n"),
            Exchange("GET n", "$4\r\n12.5\r\n"),
            Exchange("EVAL redis.call('del',KEYS[1])·return·redis.call('exists',KEYS[1]) 1 n", ":0\r\n"),
            Exchange("EXISTS n", ":0\r\n"),
            Exchange(
                "EVAL redis.call('set',KEYS[1],'1')·error('after') 1 b",
                "-ERR user_script:1: after script: e80d475255ed1aed088e7b30c4b33455ea4d3724, on @user_script:1.\r\n"
            ),
            Exchange("GET b", "$1\r\n1\r\n"),
            Exchange("MULTI", "+OK\r\n"),
            Exchange("EVAL return·redis.call('incr',KEYS[1]) 1 b", "+QUEUED\r\n"),
            Exchange("EVALSHA abc 0", "+QUEUED\r\n"),
            Exchange("EXEC", "*2\r\n:2\r\n-NOSCRIPT No matching script. Please use EVAL.\r\n"),
            Exchange("GET b", "$1\r\n2\r\n"),
        ]),
    RecordedConversation(
        "EVAL: errors",
        [
            Exchange(
                "EVAL return·redis.call('nosuch') 0",
                "-ERR Unknown Redis command called from script script: 206396248e12c6e742fd7296250433c8d7343b74, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL return·redis.call('get') 0",
                "-ERR Wrong number of args calling Redis command from script script: f187dee77f607f7cff00bbabc9df38507582c78d, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL return·redis.pcall('nosuch') 0", "-ERR Unknown Redis command called from script\r\n"),
            Exchange(
                "EVAL redis.call('set',KEYS[1],'x')·return·redis.call('incr',KEYS[1]) 1 s",
                "-ERR value is not an integer or out of range script: 71acd5404c6dc906a3a42fcc4bec8a04d4a3a03f, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL return·redis.pcall('incr',KEYS[1]) 1 s",
                "-ERR value is not an integer or out of range\r\n"),
            Exchange(
                "EVAL return·{redis.pcall('incr',KEYS[1]),1} 1 s",
                "*2\r\n-ERR value is not an integer or out of range\r\n:1\r\n"),
            Exchange(
                "EVAL return·redis.call() 0",
                "-ERR Please specify at least one argument for this redis lib call script: 0a907e1429221a4d85516cab7fd219a82a9439d8, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL return·redis.call({}) 0",
                "-ERR Lua redis lib command arguments must be strings or integers script: 80747816df1f4411f7c442b928fce6a814214839, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL return·redis.call('set',KEYS[1],'1','EX') 1 s",
                "-ERR syntax error script: 5bd702655d0012c141b0771b58dd169d892ed535, on @user_script:1.\r\n"),
            Exchange(
                "EVAL return·redis.call('multi') 0",
                "-ERR This Redis command is not allowed from script script: c329a1a294be6bf95b44144f7502610661ae925a, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL return·redis.call('subscribe','a') 0",
                "-ERR This Redis command is not allowed from script script: fd4a0444fc6d87da49683765d56f05403bc78066, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL return·redis.call('eval','return·1','0') 0",
                "-ERR This Redis command is not allowed from script script: 1e5046f3a9119d3dc9cf5824428b6d9fedd305d2, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL error('boom') 0",
                "-ERR user_script:1: boom script: 82903a0434f1503e152f89c03c9acd881a0e8150, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL error({err='CODE·boom'}) 0",
                "-CODE boom script: 0d71b6c38e43b61127c4b7393374afe3dd0399ef, on @user_script:1.\r\n"),
            Exchange(
                "EVAL error() 0",
                "-ERR nil script: aca90d914519fdb9825352bdc0befb59f7c8510f, on @user_script:1.\r\n"),
            Exchange(
                "EVAL ¶¶error('x') 0",
                "-ERR user_script:3: x script: f3e10e283d792e5d3f8fa4e93c8b9eecaad97d80, on @user_script:3.\r\n"
            ),
            Exchange(
                "EVAL return·x.y 0",
                "-ERR user_script:1: Script attempted to access nonexistent global variable 'x' script: c7977cd7f36622d6ecd2600423927e1a1c3028b4, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL foo·=·1 0",
                "-ERR user_script:1: Attempt to modify a readonly table script: e1934c7d679df0a682fa283afb2bdeec6495d463, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL return·( 0",
                "-ERR Error compiling script (new function): user_script:1: unexpected symbol near '<eof>'\r\n"
            ),
            Exchange(
                "EVAL local·a·=·{}·return·a.b.c 0",
                "-ERR user_script:1: attempt to index field 'b' (a nil value) script: 05c7377b6c870d065803f824476ba73089cb3eda, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL local·ok,e·=·pcall(redis.call,'nosuch')·return·{type(e),e} 0",
                "*2\r\n$6\r\nstring\r\n$44\r\nERR Unknown Redis command called from script\r\n"),
            Exchange("EVAL return·type(select(2,pcall(error,{}))) 0", "$5\r\ntable\r\n"),
            Exchange("EVAL return·{pcall(function(a,b)·return·a+b·end,1,2)} 0", "*2\r\n:1\r\n:3\r\n"),
            Exchange("EVAL return·loadstring('return·5')() 0", ":5\r\n"),
            Exchange("EVAL return·tostring(loadstring('\\27Lua')) 0", "$3\r\nnil\r\n"),
            Exchange("EVAL", "-ERR wrong number of arguments for 'eval' command\r\n"),
            Exchange("EVAL x", "-ERR wrong number of arguments for 'eval' command\r\n"),
            Exchange("EVAL return·1 x", "-ERR value is not an integer or out of range\r\n"),
            Exchange("EVAL return·1 1", "-ERR Number of keys can't be greater than number of args\r\n"),
            Exchange("EVAL return·1 -1", "-ERR Number of keys can't be negative\r\n"),
            Exchange(
                "EVAL_RO return·redis.call('set','a','1') 0",
                "-ERR Write commands are not allowed from read-only scripts. script: 67ed14c1cb086d8c2fcf91ebe13410ba087fd0f8, on @user_script:1.\r\n"
            ),
            Exchange("EVAL_RO return·redis.call('get','a') 0", "$-1\r\n", "_\r\n"),
        ]),
    RecordedConversation(
        "SCRIPT and EVALSHA",
        [
            Exchange(
                "EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0",
                "-NOSCRIPT No matching script. Please use EVAL.\r\n"),
            Exchange("EVAL return·1 0", ":1\r\n"),
            Exchange("EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0", ":1\r\n"),
            Exchange("EVALSHA E0E1F9FABFC9D4800C877A703B823AC0578FF8DB 0", ":1\r\n"),
            Exchange("SCRIPT LOAD return·2", "$40\r\n7f923f79fe76194c868d7e1d0820de36700eb649\r\n"),
            Exchange("EVALSHA_RO 7f923f79fe76194c868d7e1d0820de36700eb649 0", ":2\r\n"),
            Exchange(
                "SCRIPT LOAD return·(",
                "-ERR Error compiling script (new function): user_script:1: unexpected symbol near '<eof>'\r\n"
            ),
            Exchange(
                "SCRIPT EXISTS e0e1f9fabfc9d4800c877a703b823ac0578ff8db E0E1F9FABFC9D4800C877A703B823AC0578FF8DB abc",
                "*3\r\n:1\r\n:1\r\n:0\r\n"),
            Exchange("SCRIPT FLUSH", "+OK\r\n"),
            Exchange("SCRIPT EXISTS e0e1f9fabfc9d4800c877a703b823ac0578ff8db", "*1\r\n:0\r\n"),
            Exchange("SCRIPT FLUSH SYNC", "+OK\r\n"),
            Exchange("SCRIPT FLUSH x", "-ERR SCRIPT FLUSH only support SYNC|ASYNC option\r\n"),
            Exchange("SCRIPT KILL", "-NOTBUSY No scripts in execution right now.\r\n"),
            Exchange("SCRIPT FOO", "-ERR unknown subcommand 'FOO'. Try SCRIPT HELP.\r\n"),
            Exchange("SCRIPT", "-ERR wrong number of arguments for 'script' command\r\n"),
            Exchange("SCRIPT EXISTS", "-ERR wrong number of arguments for 'script|exists' command\r\n"),
            Exchange("SCRIPT LOAD", "-ERR wrong number of arguments for 'script|load' command\r\n"),
            Exchange("COMMAND GETKEYS EVAL x 2 a b c", "*2\r\n$1\r\na\r\n$1\r\nb\r\n"),
            Exchange("COMMAND GETKEYS EVAL x 0 a", "*0\r\n"),
        ]),
    RecordedConversation(
        "Libraries of scripts",
        [
            Exchange(
                "EVAL return·redis.sha1hex('') 0", "$40\r\nda39a3ee5e6b4b0d3255bfef95601890afd80709\r\n"),
            Exchange("EVAL return·redis.sha1hex(1) 0", "$40\r\n356a192b7913b04c54574d18c28d46e6395428ab\r\n"),
            Exchange(
                "EVAL return·redis.sha1hex() 0",
                "-ERR wrong number of arguments script: 3c7ce947ae74a835cc575b6ee87fb27503cb7ba4, on @user_script:1.\r\n"
            ),
            Exchange("EVAL return·cjson.encode({a=1}) 0", "$7\r\n{\"a\":1}\r\n"),
            Exchange("EVAL return·cjson.decode('[1,2]')[2] 0", ":2\r\n"),
            Exchange("EVAL return·redis.log(redis.LOG_WARNING,'x') 0", "$-1\r\n", "_\r\n"),
            Exchange("EVAL return·redis.replicate_commands() 0", ":1\r\n"),
            Exchange(
                "EVAL return·table.concat({'a','b'},'-')..string.upper('c')..math.floor(1.5) 0",
                "$5\r\na-bC1\r\n"),
            Exchange("EVAL return·{unpack({1,2,3},2)} 0", "*2\r\n:2\r\n:3\r\n"),
            Exchange(
                "EVAL return·{xpcall(function()·error('a')·end,function(e)·return·e..'!'·end)} 0",
                "*2\r\n$-1\r\n$17\r\nuser_script:1: a!\r\n", "*2\r\n_\r\n$17\r\nuser_script:1: a!\r\n"),
            Exchange(
                "EVAL return·{('key=value'):match('(%w+)=(%w+)')} 0", "*2\r\n$3\r\nkey\r\n$5\r\nvalue\r\n"),
            Exchange("EVAL return·{('a,b,,c'):gsub('[^,]*',string.upper)} 0", "*2\r\n$6\r\nA,B,,C\r\n:7\r\n"),
            Exchange("EVAL return·{('a.b'):find('.',1,true)} 0", "*2\r\n:2\r\n:2\r\n"),
            Exchange(
                "EVAL return·{('x(a(b)c)'):match('%b()'),('a-b'):gsub('%W','%%%0')} 0",
                "*3\r\n$7\r\n(a(b)c)\r\n$4\r\na%-b\r\n:1\r\n"),
            Exchange(
                "EVAL local·t={}·for·k,v·in·('a=1,b=2'):gmatch('(%w)=(%w)')·do·t[#t+1]=v..k·end·return·t 0",
                "*2\r\n$2\r\n1a\r\n$2\r\n2b\r\n"),
            Exchange(
                "EVAL local·t={3,1,2}·table.sort(t)·table.insert(t,1,9)·return·t 0",
                "*4\r\n:9\r\n:1\r\n:2\r\n:3\r\n"),
            Exchange(
                "EVAL return·{bit.band(12,10),bit.bnot(0),bit.lshift(1,31),bit.rol(-2147483648,1)} 0",
                "*4\r\n:8\r\n:-1\r\n:-2147483648\r\n:1\r\n"),
            Exchange(
                "EVAL return·{bit.tohex(255),bit.tohex(255,-4),bit.tohex(1,-2147483648)} 0",
                "*3\r\n$8\r\n000000ff\r\n$4\r\n00FF\r\n$8\r\n00000001\r\n"),
            Exchange(
                "EVAL return·cjson.encode({1,'a/\"b\"\\n',{x=cjson.null},true,1.5,{}}) 0",
                "$39\r\n[1,\"a\\/\\\"b\\\"\\n\",{\"x\":null},true,1.5,{}]\r\n"),
            Exchange(
                "EVAL return·cjson.decode('{\"a\":[1,\"\\\\u00e9\\\\ud83d\\\\ude00\"]}').a 0",
                "*2\r\n:1\r\n$6\r\né😀\r\n"),
            Exchange(
                "EVAL return·cjson.decode('[1') 0",
                "-ERR user_script:1: Expected comma or array end but found T_END at character 3 script: 9520afde0d0f5886fe8706b129489231b68d88bd, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL return·cjson.encode({[100]=1}) 0",
                "-ERR user_script:1: Cannot serialise table: excessively sparse array script: 243ae02f9afc0be626fe67fee40222f573bbd505, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL cjson.encode_sparse_array(true)·return·cjson.encode({[100]=1}) 0",
                "$9\r\n{\"100\":1}\r\n"),
        ]),
    RecordedConversation(
        "cmsgpack and struct",
        [
            Exchange(
                "EVAL return·{string.byte(cmsgpack.pack({1,'a',{x=true}},-200,1.5),1,-1)} 0",
                "*16\r\n:147\r\n:1\r\n:161\r\n:97\r\n:129\r\n:161\r\n:120\r\n:195\r\n:209\r\n:255\r\n:56\r\n:202\r\n:63\r\n:192\r\n:0\r\n:0\r\n"
            ),
            Exchange(
                "EVAL return·cmsgpack.unpack(cmsgpack.pack({1,{'b',-70000}})) 0",
                "*2\r\n:1\r\n*2\r\n$1\r\nb\r\n:-70000\r\n"),
            Exchange("EVAL return·{cmsgpack.unpack_one('\\1\\2\\3',1)} 0", "*2\r\n:2\r\n:2\r\n"),
            Exchange("EVAL return·{cmsgpack.unpack_limit('\\1\\2\\3',2)} 0", "*3\r\n:2\r\n:1\r\n:2\r\n"),
            Exchange("EVAL local·t={}·t[1]=t·return·#cmsgpack.pack(t) 0", ":17\r\n"),
            Exchange(
                "EVAL return·cmsgpack.unpack('\\145') 0",
                "-ERR user_script:1: Missing bytes in input. script: e5a6d131d7141fcb79a9f44b543166f94c2e8503, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL return·cmsgpack.unpack('\\193') 0",
                "-ERR user_script:1: Bad data format in input. script: dc135bd7bc2955014f03280e151acf74360378e7, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL return·cmsgpack.pack() 0",
                "-ERR user_script:1: bad argument #0 to 'pack' (MessagePack pack needs input.) script: 6bc235afa55de88253e203cc5fe5844792e25209, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL return·{string.byte(struct.pack('>HBc0s<i3',258,3,'abc','d',-2),1,-1)} 0",
                "*11\r\n:1\r\n:2\r\n:3\r\n:97\r\n:98\r\n:99\r\n:100\r\n:0\r\n:254\r\n:255\r\n:255\r\n"),
            Exchange(
                "EVAL return·{struct.unpack('>HBc0',struct.pack('>HBc0',258,3,'abc'))} 0",
                "*3\r\n:258\r\n$3\r\nabc\r\n:7\r\n"),
            Exchange("EVAL return·{struct.size('!bd'),struct.size('bd')} 0", "*2\r\n:16\r\n:9\r\n"),
            Exchange(
                "EVAL return·struct.size('s') 0",
                "-ERR user_script:1: bad argument #1 to 'size' (option 's' has no fixed size) script: a2a0525826ab7939ccd3f54427a862205642f28f, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL return·struct.unpack('i','ab') 0",
                "-ERR user_script:1: bad argument #2 to 'unpack' (data string too short) script: ed391c47c6bb986b56a0e01a18bca0237631fc75, on @user_script:1.\r\n"
            ),
            Exchange(
                "EVAL return·struct.pack('i33',1) 0",
                "-ERR user_script:1: integral size 33 is larger than limit of 32 script: 4b5c165af2e6891884809860ebfa9b6c33a178b8, on @user_script:1.\r\n"
            ),
        ]),
]
