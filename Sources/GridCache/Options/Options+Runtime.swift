private import GridDeterminism
package import GridDriver
internal import GridIdentity
internal import GridLink
internal import GridMembership
internal import GridNode
internal import GridPlacement
internal import GridReplication
internal import GridRuntime
internal import GridStore

extension GridCache.Options {
    /// Validates all options, and returns the runtime's configuration.
    ///
    /// - Throws: ``GridCacheError/invalidOptions(_:)`` with every problem.
    package func runtimeConfiguration() throws(GridCacheError) -> RuntimeConfiguration {
        var problems = Problems()
        let address = problems.address(listenAddress, of: "listenAddress")
        let bind = bindAddress.isEmpty ? address : problems.address(bindAddress, of: "bindAddress")
        let seedAddresses = seeds.compactMap { problems.address($0, of: "seeds", allowsZero: false) }
        let cluster = ClusterName(clusterName)
        problems.require(
            cluster != nil,
            "clusterName must have 1 to 255 bytes without control characters, not '\(clusterName)'")
        problems.require(
            memberName.isEmpty || NodeID.isValidName(memberName),
            "memberName must have at most 255 bytes without control characters, not '\(memberName)'")
        problems.require(zone.utf8.count <= Member.maximumZoneByteCount, "zone must have at most 255 bytes")
        problems.require(
            seeds.count <= Membership.maximumSeedCount,
            "seeds must have at most \(Membership.maximumSeedCount) addresses, not \(seeds.count)")
        if let address, address.isWildcard {
            problems.add(
                "listenAddress is advertised to peers, which cannot connect to \(address.host): set it to "
                    + "an address of this machine, and use \(address.host) as bindAddress"
            )
        }
        checkCounts(&problems)
        checkTimes(&problems)
        if let bind, authentication == .none, !isInsecureListeningAllowed, !bind.isLoopback {
            problems.add(
                "\(bind) is reachable from other machines, but members are not authenticated: set "
                    + "authentication, listen on 127.0.0.1, or set isInsecureListeningAllowed"
            )
        }
        guard problems.isEmpty, let address, let bind, let cluster else {
            throw .invalidOptions(problems.sentences)
        }
        let name = memberName.isEmpty ? address.description : memberName
        let node = NodeID(name: name, epoch: SystemClock().wall.milliseconds)
        let settings = memberSettings
        let store = settings.storeConfiguration(hashSeed: SystemEntropy.seed())
        let identity = LinkIdentity(
            cluster: cluster, node: node, address: address,
            settings: SharedSettings(settings.placement, store))
        var member = settings.nodeConfiguration(identity: identity)
        member.zone = zone
        member.minimumInitialMemberCount = minimumInitialMemberCount
        // Nobody knows a port that the system picks.
        member.membership.mayBeCalled = address.port != 0 && !isStandalone
        // Nobody needs to reach a member that owns nothing.
        member.checksAddress = bind != address && member.weight > 0
        var configuration = RuntimeConfiguration(
            node: member, store: store, bindAddress: bind,
            loopCount: ioThreadCount == 0 ? EventLoopGroup.coreCount : ioThreadCount)
        configuration.seeds = seedAddresses
        configuration.maximumClockOffset = maximumClockOffset
        configuration.admitsMembers = admitsMembers
        configuration.maximumConnectionCountPerAddress = maximumConnectionCountPerAddress
        configuration.isNameDerived = memberName.isEmpty
        return configuration
    }
}

/// What is wrong with some options, sentence by sentence.
struct Problems {
    private(set) var sentences: [String] = []

    var isEmpty: Bool { sentences.isEmpty }

    mutating func add(_ sentence: String) {
        sentences.append(sentence)
    }

    mutating func require(_ condition: Bool, _ sentence: @autoclosure () -> String) {
        if !condition { add(sentence()) }
    }

    mutating func require<Value>(_ range: ClosedRange<Value>, contains value: Value, _ name: String) {
        require(
            range.contains(value),
            "\(name) must be between \(range.lowerBound) and \(range.upperBound), not \(value)")
    }

    mutating func address(_ text: String, of name: String, allowsZero: Bool = true) -> NodeAddress? {
        guard let address = NodeAddress(text), allowsZero || address.port > 0 else {
            add("\(name) takes host:port, for example 127.0.0.1:7946, not '\(text)'")
            return nil
        }
        return address
    }
}
