import GridCommandLine
import GridDocument
import GridIdentity
import GridTLS

/// The files with which some hosts form a cluster that authenticates its peers, clients and operators.
struct HostSetup {
    struct Host: Equatable {
        /// An IP address without brackets, or a host name.
        let name: String
        let zone: String
    }

    /// Which node answers a read.
    enum Reads: String {
        /// The key's primary, so that no read lags.
        case primary
        /// The client's node if it is an owner, or else the nearest owner.
        case local
    }

    /// The randomly generated cluster secret, HTTP token and passwords.
    struct Secrets {
        let (cluster, token, password, adminPassword): (String, String, String, String)

        init(by draw: () -> String) {
            (cluster, token, password, adminPassword) = (draw(), draw(), draw(), draw())
        }
    }

    /// Where the package and the systemd unit expect the files.
    static let folder = "/etc/gridcached"
    private static let seedCount = 5

    let hosts: [Host]
    /// `nil` leaves the limit to the node, which fits it to the unit's `MemoryMax=`.
    let memory: String?
    private let cluster: String
    private let reads: Reads
    private let secrets: Secrets

    /// `list` is `HOST[=ZONE],…`.
    init(
        hosts list: String, cluster: String, memory: String?, reads: Reads, secrets: Secrets
    ) throws(CommandProblem) {
        (self.cluster, self.memory, self.reads, self.secrets) = (cluster, memory, reads, secrets)
        hosts = try list.split { $0 == "," || $0.isWhitespace }.map(Self.host)
        guard !hosts.isEmpty else {
            throw .misuse("name the hosts, such as 10.0.0.1=a,10.0.0.2=b,10.0.0.3=c")
        }
        var seen = Set<String>()
        if let repeated = hosts.first(where: { !seen.insert($0.name.lowercased()).inserted }) {
            throw .misuse("the host \(repeated.name) is listed twice")
        }
        if hosts.contains(where: { !$0.zone.isEmpty }), let bare = hosts.first(where: \.zone.isEmpty) {
            throw .misuse(
                "the host \(bare.name) has no zone; write \(bare.name)=ZONE, or leave out all zones")
        }
    }

    private static func host(_ text: Substring) throws(CommandProblem) -> Host {
        let name = text.prefix { $0 != "=" }
        let bare = name.hasPrefix("[") && name.hasSuffix("]") ? name.dropFirst().dropLast() : name
        let labels = bare.split(separator: ".", omittingEmptySubsequences: false)
        let isMistyped =
            labels.allSatisfy { Int($0) != nil }
            && (labels.count != 4 || labels.contains { UInt8($0) == nil })
        guard !isMistyped,
            bare.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:".contains($0)) }),
            !bare.hasPrefix("."), !bare.hasPrefix("-"), bare.count(where: { $0 == ":" }) != 1,
            NodeAddress(host: String(bare), port: 7_946) != nil
        else {
            throw .misuse(
                "\(String(text).quotedForMessage) is not a host; write an IP address or a host name, without a port, and then =ZONE"
            )
        }
        return Host(name: String(bare), zone: String(text.dropFirst(name.count + 1)))
    }

    /// The files for clients and operators, which belong to no particular host.
    var sharedFiles: [(name: String, text: String)] {
        [
            ("password", secrets.password + "\n"), ("admin-password", secrets.adminPassword + "\n"),
            ("metrics-token", SecureDigest(of: Array(secrets.token.utf8)).hexadecimal + "\n"),
            ("token", secrets.token + "\n"),
        ]
    }

    func files(of host: Host) -> [(name: String, text: String)] {
        [
            ("gridcached.yaml", configuration(of: host)), ("secret", secrets.cluster + "\n"),
            ("users.acl", users),
            ("token", secrets.token + "\n"),
        ]
    }

    func configuration(of host: Host) -> String {
        let any = hosts.contains { $0.name.contains(":") } ? "[::]" : "0.0.0.0"
        return """
            # 'gridcached --help-all' lists every setting.

            cluster_name: \(Self.quoted(cluster))
            local_node_id: \(Self.quoted(host.name))
            local_address: \(Self.address(of: host))
            \(host.zone.isEmpty ? "# zone: NAME" : "zone: \(Self.quoted(host.zone))")
            seed_addrs: [\(seeds.map(Self.address).joined(separator: ", "))]
            # The same on all nodes, and fixed for the life of the cluster.
            replica_count: 3
            min_initial_members: \(hosts.count / 2 + 1)
            \(reads == .local ? "read_from_primary: false\n" : "")
            network:
              bind_addr: "\(any):7946"
              secret_file: \(Self.folder)/secret

            \(storage)

            resp:
              bind_addr: "\(any):6379"
              sentinel_addr: "\(any):26379"
              sentinel_data_addr: "\(any):6380"
              users_file: \(Self.folder)/users.acl

            http:
              bind_addr: "\(any):7980"
              token_file: \(Self.folder)/token

            """
    }

    private var storage: String {
        memory.map { "storage:\n  max_memory_mb: \(Self.quoted($0))" } ?? """
            # The memory limit is 1 GiB, or less if the unit has a MemoryMax=. To choose it:
            #
            #     storage:
            #       max_memory_mb: 4GB
            """
    }

    /// The seed hosts, starting with one from each zone so that the loss of a zone leaves some.
    private var seeds: [Host] {
        var zones = Set<String>()
        let firsts = hosts.filter { zones.insert($0.zone).inserted }
        return Array((firsts + hosts.filter { !firsts.contains($0) }).prefix(Self.seedCount))
    }

    /// The ACL file; the default user keeps `ROLE` and `CONFIG GET`, because client libraries call them.
    private var users: String {
        func digest(_ password: String) -> String { SecureDigest(of: Array(password.utf8)).hexadecimal }
        return """
            user default on #\(digest(secrets.password)) ~* &* +@all -@admin +role +config|get
            user admin on #\(digest(secrets.adminPassword)) ~* &* +@all

            """
    }

    private static func address(of host: Host) -> String {
        quoted(host.name.contains(":") ? "[\(host.name)]:7946" : "\(host.name):7946")
    }

    /// Quotes a value and escapes `${`, so that it is read as neither YAML syntax nor a variable reference.
    private static func quoted(_ text: String) -> String {
        let followers = text.dropFirst().map(Optional.init) + [nil]
        return DocumentValue.text(
            zip(text, followers).map { $0 == "$" && $1 == "{" ? "$$" : String($0) }.joined()
        ).jsonLine
    }
}
