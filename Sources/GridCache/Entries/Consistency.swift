package import GridReplication

/// How many replicas must hold a write in memory before it is acknowledged.
///
/// It counts replicas and implies no durability. With any concern, every owner of the key eventually
/// receives the write.
public enum WriteConcern: Hashable, Sendable, CaseIterable {
    /// The write was accepted by this member; replication follows.
    case local
    /// One owner of the key holds it.
    case one
    /// A majority of the owners hold it.
    case quorum
    /// Every owner holds it.
    case all

    package init(_ core: GridReplication.WriteConcern) {
        self =
            switch core {
            case .local: .local
            case .one: .one
            case .quorum: .quorum
            case .all: .all
            }
    }

    var core: GridReplication.WriteConcern {
        switch self {
        case .local: .local
        case .one: .one
        case .quorum: .quorum
        case .all: .all
        }
    }
}

/// How many owners of a key must answer a read.
public enum ReadLevel: Hashable, Sendable, CaseIterable {
    /// The nearest owner that answers.
    case one
    /// A majority of the owners; the newest version wins.
    case quorum
    /// Every owner; the newest version wins.
    case all

    package init(_ core: GridReplication.ReadLevel) {
        self =
            switch core {
            case .one: .one
            case .quorum: .quorum
            case .all: .all
            }
    }

    var core: GridReplication.ReadLevel {
        switch self {
        case .one: .one
        case .quorum: .quorum
        case .all: .all
        }
    }
}

/// When an entry stops being served.
public enum Expiry: Hashable, Sendable {
    /// After the default time to live of the options; never, if there is none.
    case standard
    /// Never. The entry can still be evicted when memory is short.
    case never
    /// When the given time has passed.
    case after(Duration)
    /// At this Unix time in milliseconds; an entry whose time is already past is never served.
    ///
    /// Each member uses its own clock. Times after the year 10889 mean never.
    case at(millisecondsSince1970: Int)
    /// After a time from this range that differs per key, so that keys written together do not expire
    /// together.
    case within(ClosedRange<Duration>)
}
