import GridDeterminism

/// What the network does with datagrams: nobody sends them again, and nothing keeps them in order.
extension SimulatedCluster {
    func sendDatagram(_ bytes: [UInt8], on connection: Connection, from side: Connection.Side) {
        let datagram = Datagram(bytes, on: connection, for: side.other, sentAt: now)
        recorder?.sent(datagram)
        let (writer, reader) = (connection[side].member, connection[side.other].member)
        let departure = network[writer, reader].transmit(
            byteCount: bytes.count, at: now, network.conditions)
        noteBacklog(from: writer, to: reader)
        var chance = network.datagramStream(connection, from: side)
        let conditions = network.conditions(of: connection)
        for passage in DatagramPassage.all(byteCount: bytes.count, conditions, &chance) {
            guard let delay = passage.delay else {
                lose(datagram)
                continue
            }
            queue.schedule(.datagram(datagram, damagedBit: passage.damagedBit), at: departure + delay)
        }
    }

    package func receive(_ datagram: Datagram, damagedBit: Int?) {
        let connection = datagram.connection
        let (end, sender) = (connection[datagram.reader], connection[datagram.reader.other].member)
        let way = network[sender, end.member]
        guard !way.isBlocked, connection.fate != .isForgotten else { return lose(datagram) }
        guard way.cloggedUntil <= now else {
            return queue.schedule(.datagram(datagram, damagedBit: damagedBit), at: way.cloggedUntil)
        }
        // Nobody keeps a datagram for a process that has ended or does not know the connection yet.
        guard case .open = end.phase, let life = end.life, let link = end.link else { return lose(datagram) }
        guard
            !isDeferred(
                .datagram(datagram, damagedBit: damagedBit), by: members[end.member], on: end.machine)
        else { return }
        recorder?.settled(datagram, arrivedAt: now)
        if datagram.hasArrived { marks.reach(.datagramRepeated) }
        datagram.hasArrived = true
        let bytes = datagram.bytes(damagedAt: damagedBit)
        record(.datagram, life, machine: end.machine, peer: sender, bytes: bytes)
        handle(.datagram(link, bytes), by: end.machine, life)
    }

    private func lose(_ datagram: Datagram) {
        recorder?.settled(datagram, arrivedAt: nil)
    }
}
