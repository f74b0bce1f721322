import GridDeterminism
import GridIdentity
import GridNode
import GridPlacement
import GridStore
import GridTraces
import GridVersioning

/// How a cluster is scaled down; its memory shrinks by both factors.
struct Miniature {
    let share: KeyShare
    /// By which the size of each entry is multiplied.
    let sizeScale: Double

    func valueByteCount(of request: SampledRequest) -> Int {
        let overhead = 32 + Double(request.keyByteCount)
        return max(0, Int(((Double(request.valueByteCount) + overhead) * sizeScale - overhead).rounded()))
    }
}

/// Real stores behind the real placement; messages take no time, and handoffs the time that their bandwidth allows.
final class ModelCluster {
    /// Slots that are on their way to their new owners.
    private struct Handoff {
        let formerOwners: [OwnerList]
        var pendingSlots: [Int]
        var isPending: [Bool]
        var allowedByteCount = 0.0
        var endedAt: WallTime?
    }

    /// How long former owners keep their copies after a handoff.
    private static let cleanupDelay = Duration.seconds(11)

    private let shape: ClusterShape
    private let traffic: Traffic
    private let miniature: Miniature
    /// `nil` for one that is down.
    private var nodes: [ModelNode?] = []
    /// The running nodes that clients connect to.
    private var entryNodes: [Int] = []
    private var owners: [OwnerList]
    private var handoff: Handoff?
    private var random = SeededRandom(seed: 1)
    private var latestStamp: UInt64 = 0
    private var advancedAt: WallTime?
    /// Writes of values that no store takes.
    private(set) var refusedCount = 0

    init(_ shape: ClusterShape, serving traffic: Traffic, as miniature: Miniature) {
        (self.shape, self.traffic, self.miniature) = (shape, traffic, miniature)
        entryNodes = Array(0..<shape.nodeCount)
        owners = shape.owners(among: entryNodes)
        nodes = entryNodes.map { _ in emptyNode() }
    }

    /// Which share of all keys the stores see.
    var scale: Double { miniature.share.fraction * traffic.recordedFraction }

    var hasEvicted: Bool { nodes.contains { $0?.hasEvicted == true } }

    var isHandingOff: Bool { handoff?.pendingSlots.isEmpty == false }

    private func emptyNode() -> ModelNode {
        ModelNode(of: shape, scale: scale * miniature.sizeScale, seed: random.next())
    }

    // MARK: Requests

    /// Returns how many of the request's repetitions go to the origin.
    func serve(_ request: SampledRequest, at now: WallTime) -> Int {
        let ownTime =
            request.timeToLive > 0
            ? Duration.milliseconds(Int64((Double(request.timeToLive) * 1_000).rounded(.up))) : nil
        var expiry = (ownTime ?? shape.settings.defaultTimeToLive).map { now + $0 }
        var (byteCount, missCount) = (miniature.valueByteCount(of: request), 0)
        switch request.operation {
        case .read:
            guard !read(request, at: now) else { return 0 }
            guard request.refills else { return Int(request.count) }
            missCount = 1
        case .write, .delete: break
        case .add: guard held(request, at: now) == nil else { return 0 }
        case .replace: guard held(request, at: now) != nil else { return 0 }
        case .edit: if let held = held(request, at: now) { expiry = held.metadata.expiry }
        case .expire:
            guard let held = held(request, at: now) else { return 0 }
            (byteCount, expiry) = (held.byteCount, ownTime.map { now + $0 })
        }
        if request.operation != .expire, request.valueByteCount > shape.settings.maximumValueByteCount {
            refusedCount += 1
            return missCount * Int(request.count)
        }
        latestStamp = max(latestStamp + 1, now.milliseconds << 16)
        let isDelete = request.operation == .delete
        let metadata =
            isDelete
            ? .tombstone(version: latestVersion) : EntryMetadata(version: latestVersion, expiry: expiry)
        var (isStored, isRefused) = (false, false)
        for owner in owners[Int(request.slot)] {
            guard let node = nodes[Int(owner)] else { continue }
            isStored = node.put(metadata, byteCount: isDelete ? 0 : byteCount, for: request, at: now)
            isRefused = !isStored
        }
        if isRefused { refusedCount += 1 }
        // A former owner must not hand over what has been deleted since.
        if isDelete, let handoff {
            for owner in handoff.formerOwners[Int(request.slot)] {
                nodes[Int(owner)]?.put(metadata, byteCount: 0, for: request, at: now)
            }
        }
        return isStored ? missCount : missCount * Int(request.count)
    }

    private var latestVersion: Version {
        Version(timestamp: HybridTimestamp(packed: latestStamp), origin: OriginTag(rawValue: 0))
    }

    /// The entry node answers if it is an owner, and otherwise the first owner that runs, in its own zone if it can.
    private func read(_ request: SampledRequest, at now: WallTime) -> Bool {
        guard !entryNodes.isEmpty else { return false }
        let (owners, entry) = (
            owners[Int(request.slot)], UInt16(entryNodes[random.next(below: entryNodes.count)])
        )
        var (isFound, askedCount) = (false, 0)
        func ask(_ owner: UInt16) {
            guard let node = nodes[Int(owner)] else { return }
            askedCount += 1
            guard let entry = node.entry(for: request, isRead: true, at: now) else { return }
            isFound = true
            guard node.takeHotReport() else { return }
            for case let other? in owners.map({ nodes[Int($0)] }) where !other.markHot(request) {
                other.put(entry.metadata, byteCount: entry.byteCount, for: request, at: now)
                other.markHot(request)
            }
        }
        let isLocal = !shape.asksPrimaries && owners.contains(entry)
        if isLocal { ask(entry) }
        let prefersZone = shape.zoneCount != nil && !shape.asksPrimaries
        func isNear(_ owner: UInt16) -> Bool {
            prefersZone && shape.zone(of: Int(owner)) == shape.zone(of: Int(entry))
        }
        for owner in owners where askedCount < shape.readOwnerCount && isNear(owner) && owner != entry {
            ask(owner)
        }
        for owner in owners
        where askedCount < shape.readOwnerCount && !isNear(owner) && !(isLocal && owner == entry) {
            ask(owner)
        }
        guard !isFound, let former = pendingOwners(of: request) else { return isFound }
        former.forEach(ask)
        return isFound
    }

    /// What any owner holds, as a conditional change sees it.
    private func held(_ request: SampledRequest, at now: WallTime) -> (
        metadata: EntryMetadata, byteCount: Int
    )? {
        for list in [owners[Int(request.slot)], pendingOwners(of: request) ?? OwnerList()] {
            for owner in list {
                if let entry = nodes[Int(owner)]?.entry(for: request, isRead: false, at: now) { return entry }
            }
        }
        return nil
    }

    /// The former owners of a slot that has not arrived yet.
    private func pendingOwners(of request: SampledRequest) -> OwnerList? {
        handoff?.isPending[Int(request.slot)] == true ? handoff?.formerOwners[Int(request.slot)] : nil
    }

    // MARK: Membership

    /// The process ends; it keeps its slots until they are placed anew.
    func stop(_ node: Int) {
        nodes[node] = nil
        entryNodes.removeAll { $0 == node }
    }

    func start(_ node: Int) {
        nodes[node] = emptyNode()
        entryNodes.append(node)
    }

    /// Places the slots on the running nodes, except one that is `leaving`.
    func place(leaving: Int? = nil, at now: WallTime) {
        let members = entryNodes.filter { $0 != leaving }.sorted()
        guard !members.isEmpty else { return }
        cleanUp()
        let former = exchange(&owners, with: shape.owners(among: members))
        let isPending = zip(former, owners).map { old, new in new.contains { !old.contains($0) } }
        handoff = Handoff(
            formerOwners: former, pendingSlots: isPending.indices.filter { isPending[$0] },
            isPending: isPending)
    }

    /// All nodes start anew, each owner with what the primary held.
    func restoreFromSnapshot(at now: WallTime) {
        let saved = exchange(&nodes, with: entryNodes.map { _ in emptyNode() })
        for slot in owners.indices {
            _ = copy(
                slot, from: [saved[Int(owners[slot][0])]], to: Array(owners[slot]), passesHeat: false, at: now
            )
        }
    }

    // MARK: Time

    func sweep(at now: WallTime) { for node in nodes { node?.sweep(at: now) } }

    /// Hands off what the bandwidth allows since the last call.
    func advance(to now: WallTime) {
        let seconds = now.elapsed(since: exchange(&advancedAt, with: now) ?? now) / .seconds(1)
        guard var handoff = handoff.take() else { return }
        // Each receiver limits what it takes, and a join has one.
        handoff.allowedByteCount +=
            seconds * Double(shape.settings.dataPlane.handoffBytesPerSecond) * scale * miniature.sizeScale
        while handoff.allowedByteCount > 0, let slot = handoff.pendingSlots.popLast() {
            let former = handoff.formerOwners[slot]
            let byteCount = copy(
                slot, from: former.map { nodes[Int($0)] }, to: owners[slot].filter { !former.contains($0) },
                at: now)
            handoff.allowedByteCount -= Double(byteCount)
            handoff.isPending[slot] = false
        }
        if handoff.pendingSlots.isEmpty { handoff.endedAt = handoff.endedAt ?? now }
        self.handoff = handoff
        if let end = handoff.endedAt, end + Self.cleanupDelay <= now { cleanUp() }
    }

    private func keys(of slot: Int) -> some Sequence<SampledRequest> {
        traffic.keysBySlot[slot].lazy.map { [traffic] in traffic.requests[Int($0)] }.filter {
            [share = miniature.share] in
            share.contains($0.keyHash)
        }
    }

    /// Returns how many bytes were sent.
    private func copy(
        _ slot: Int, from sources: [ModelNode?], to targets: [UInt16], passesHeat: Bool = true,
        at now: WallTime
    ) -> Int {
        var byteCount = 0
        for key in keys(of: slot) {
            guard
                let entry = sources.lazy.compactMap({ $0?.entry(for: key, isRead: false, at: now) }).first(
                    where: { _ in true })
            else { continue }
            let isHot = passesHeat && sources.contains { $0?.isHot(key) == true }
            for target in targets {
                nodes[Int(target)]?.put(entry.metadata, byteCount: entry.byteCount, for: key, at: now)
                if isHot { nodes[Int(target)]?.markHot(key) }
            }
            byteCount += (entry.byteCount + Int(key.keyByteCount)) * targets.count
        }
        return byteCount
    }

    /// Former owners drop their copies.
    private func cleanUp() {
        guard let former = handoff.take()?.formerOwners else { return }
        for slot in owners.indices {
            for owner in former[slot] where !owners[slot].contains(owner) {
                guard let node = nodes[Int(owner)] else { continue }
                for key in keys(of: slot) { node.drop(key, upTo: latestVersion) }
            }
        }
    }
}
