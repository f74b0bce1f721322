package import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridReplication
import GridStore

/// What a ``CommandSession`` needs next.
package enum SessionStep: Hashable, Sendable {
    /// Execute these requests concurrently, and resume with their answers in the same order.
    case performAll([CacheRequest])
    /// Begin what ``CommandSession/offerRequests(to:)`` hands over, and go on; resume with each answer and its ticket whenever that comes.
    case dispatch
    /// Run this query across the cluster, and resume with the result.
    case clusterQuery(ClusterQuery)
    /// Apply these changes to the client's subscriptions; nothing is to be resumed.
    case resubscribe([SubscriptionChange])
    /// From now on tell the client when one of these keys changes or expires; nothing is to be resumed.
    case track([TrackedKey])
    /// From now on send the client the commands of other clients (`MONITOR`); nothing is to be resumed.
    case monitor
    /// Carry out this request, which only the server can, and resume with the answer.
    case administer(AdministrativeRequest)
    /// Send what was written; resume when one of these keys may have changed, and at this time at the latest.
    case block(Awaited, until: WallTime?)
    /// Send what was written; come back at this time, or when `CLIENT UNPAUSE` ends the pause.
    case postpone(until: WallTime)
    /// Send what was written; come back when the client has read it. Backpressure against clients that only write.
    case deliverOutput
    /// Send what was written; come back when more bytes have arrived, or an answer to what was dispatched.
    case needsInput
    /// Send what was written and close the connection.
    case close
    /// Close the connection without sending anything, because the client speaks HTTP.
    case abort

    /// Whether only a node that takes part in the cluster can carry it out.
    package var asksCluster: Bool {
        switch self {
        case .performAll, .clusterQuery, .block: true
        case .administer(let request): if case .publish = request { true } else { false }
        case .dispatch, .resubscribe, .track, .monitor, .postpone, .deliverOutput, .needsInput, .close,
            .abort:
            false
        }
    }
}

/// Why a blocked command ends before its time.
package enum Interruption: Hashable, Sendable {
    case timeout
    case error
    /// The client has closed its connection.
    case departure
}

/// What only the server as a whole can do for a client.
package enum AdministrativeRequest: Hashable, Sendable {
    /// Remove every entry; answered by ``AdministrativeAnswer/done``.
    case removeAllEntries
    /// Memcached's `flush_all`, which replaces a delayed one; without a delay it is answered with ``AdministrativeAnswer/sharesEntries``.
    case flushItems(in: KeySpace, after: Duration)
    /// Send a message to the subscribers at all nodes; answered by ``AdministrativeAnswer/count(_:)``.
    case publish(ChannelMessage)
    /// The same for the messages of a script whose reply is written; answered by ``AdministrativeAnswer/silent``.
    case publishCommitted([ChannelMessage])
    /// Wait for the messages that were counted for this node's subscribers; answered by ``AdministrativeAnswer/silent``.
    case awaitMessages
    /// The channels that have subscribers; answered by ``AdministrativeAnswer/names(_:)``.
    case listChannels(Topic.Kind, matching: GlobPattern?)
    /// The number of subscribers of each channel; answered by ``AdministrativeAnswer/counts(_:)``.
    case countListeners([Topic])
    /// The number of patterns that have subscribers; answered by ``AdministrativeAnswer/count(_:)``.
    case countPatterns
    /// Who owns which keys; answered by ``AdministrativeAnswer/cluster(_:as:)``.
    case describeCluster(as: ClusterTopology.Form)
    /// The master of a client of the Sentinel port; answered by ``AdministrativeAnswer/sentinel(_:as:)``.
    case findMaster(host: String, as: SentinelView.Form)
    /// Move all Sentinel clients to their preferred masters; answered by ``AdministrativeAnswer/done``.
    case spreadClients
    /// Statistics as the lines of `INFO`, for these sections in lower case, or the default ones when there are none;
    /// answered by ``AdministrativeAnswer/text(_:)``.
    case describe(sections: [String], asReplicaOf: NodeAddress? = nil)
    /// The figures that clients of memcached ask for; answered by ``AdministrativeAnswer/settings(_:)``.
    case listStatistics
    /// Reset the reported statistics to zero; answered by ``AdministrativeAnswer/done``.
    case resetStatistics
    /// Give settings other values, all or none; answered by ``AdministrativeAnswer/done``.
    case changeSettings([AdministrativeAnswer.Setting])
    /// The connections that are selected, each in a line; answered by ``AdministrativeAnswer/text(_:)``.
    case listClients(ClientSelection)
    /// End the connections that are selected; answered by ``AdministrativeAnswer/count(_:)``.
    case endClients(ClientSelection)
    /// End the blocked command of a connection; answered by ``AdministrativeAnswer/count(_:)``.
    case unblockClient(id: Int64, Interruption)
    /// Make all paused connections check whether they still have to wait; answered by ``AdministrativeAnswer/done``.
    case resumeClients
    /// Begin a snapshot; answered by ``AdministrativeAnswer/begunSaving``.
    case saveSnapshot
    /// When the latest snapshot was completed, in seconds since 1970; answered by ``AdministrativeAnswer/count(_:)``.
    case tellLatestSave
    /// How often the cluster reads the key of this name, from 0 to 255; answered by ``AdministrativeAnswer/count(_:)``.
    case tellFrequency([UInt8])
    /// Apply the current settings of ``CommandSession/tracking``; answered by ``AdministrativeAnswer/done``.
    case changeTracking
    /// The settings whose names match any of the patterns; answered by ``AdministrativeAnswer/settings(_:)``.
    case listSettings(matching: [GlobPattern])
}

/// The server's answer to an ``AdministrativeRequest``.
package enum AdministrativeAnswer: Hashable, Sendable {
    case count(Int)
    case names([[UInt8]])
    case counts([NamedCount])
    case cluster(ClusterTopology, as: ClusterTopology.Form)
    case sentinel(SentinelView, as: SentinelView.Form)
    case done
    /// The client gets no reply.
    case silent
    case begunSaving
    /// This node cannot flush by itself, because other members hold the same entries; the session then flushes the cluster.
    case sharesEntries
    case text(String)
    case settings([Setting])
    /// The request was not carried out, or not everywhere.
    case failed(OperationFailure)
    /// The request was refused with this error message, whose first word is the kind of error.
    case refused(String)

    package struct NamedCount: Hashable, Sendable {
        package var name: [UInt8]
        package var count: Int

        package init(name: [UInt8], count: Int) {
            self.name = name
            self.count = count
        }
    }

    /// A setting by its name.
    package struct Setting: Hashable, Sendable {
        package var name: String
        package var value: String

        package init(name: String, value: String) {
            self.name = name
            self.value = value
        }
    }
}

extension AdministrativeRequest {
    /// The size of the messages that it publishes.
    package var messageByteCount: Int {
        if case .publish(let message) = self { return message.content.count }
        guard case .publishCommitted(let messages) = self else { return 0 }
        return messages.reduce(0) { $0 + $1.content.count }
    }
}
