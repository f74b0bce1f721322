import GridCommandLine
import GridDeterminism
import GridFolder
import GridIdentity
import GridTLS

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Makes an authority for one cluster, or a certificate that it signs.
struct PKICommand: Equatable {
    let directory: String
    let cluster: ClusterName
    let dayCount: Int

    private static let dayCounts = 1...36_500

    init(_ arguments: CommandArguments, standardDayCount: Int) throws(CommandProblem) {
        directory = try arguments.required("--directory")
        let name = try arguments.required("--cluster")
        guard let cluster = ClusterName(name) else {
            throw .misuse("--cluster takes a name of 1 to 255 bytes without control characters")
        }
        self.cluster = cluster
        dayCount = try arguments.count("--days", in: Self.dayCounts, standard: standardDayCount)
    }

    func makeAuthority(at now: WallTime) throws(CommandProblem) -> CommandResult {
        makeFolder()
        let folder = CertificateFolder(directory)
        do throws(CertificateFolder.Refusal) {
            try folder.makeAuthority(named: "\(cluster) authority", valid: period(from: now))
        } catch {
            throw CommandProblem(message: "cannot create \(error.path): \(error.details)")
        }
        return CommandResult(
            text: """
                \(folder.authorityPath) is the CA certificate of \(cluster); every member needs a copy.
                Keep \(directory)/ca.key secret: anyone who has it can join the cluster.
                """)
    }

    /// Creates the folder and its parents; any error surfaces when the first file is written.
    private func makeFolder() {
        let ends = directory.indices.filter { directory[$0] == "/" && $0 != directory.startIndex }
        for end in ends + [directory.endIndex] {
            // An error is ignored, since the folder may exist. Safe because `mkdir` does not keep the pointer.
            _ = unsafe mkdir(String(directory[..<end]), 0o700)
        }
    }

    func issue(to node: String, at now: WallTime) throws(CommandProblem) -> CommandResult {
        guard NodeID.isValidName(node), !node.contains("/"), !node.hasPrefix("."), node != "ca" else {
            throw .misuse("--node must be a valid file name other than 'ca'")
        }
        let member = MemberURI(cluster: cluster, nodeName: node)
        do throws(CertificateFolder.Refusal) {
            _ = try CertificateFolder(directory).issue(node, to: [member], valid: period(from: now))
        } catch {
            throw CommandProblem(
                message:
                    "cannot issue \(error.path): \(error.details); 'gridctl pki init' creates the CA")
        }
        return CommandResult(
            text: """
                \(directory)/\(node).pem is the certificate of \(member). Add to that node's configuration:

                cluster_name: \(cluster)
                local_node_id: \(node)
                network:
                  tls:
                    ca_file: \(directory)/ca.pem
                    certificate_file: \(directory)/\(node).pem
                    key_file: \(directory)/\(node).key

                # Only you can read these files. For the systemd service, name copies that its user can read:
                #   install --group gridcached --mode 0640 ca.pem \(node).pem \(node).key \(HostSetup.folder)
                """)
    }

    /// A line for each certificate in `directory`.
    static func list(_ directory: String) throws(CommandProblem) -> CommandResult {
        var lines: [String] = []
        for name in try certificateNames(in: directory) {
            do throws(CertificateFolder.Refusal) {
                let summary = try CertificateFolder(directory).summary(of: name)
                let members =
                    summary.names.isEmpty
                    ? "authority" : summary.names.map(\.description).joined(separator: " ")
                lines.append("\(name).pem  until \(summary.lastDay)  \(members)")
            } catch {
                lines.append("\(name).pem  \(error.details)")
            }
        }
        guard !lines.isEmpty else { throw CommandProblem(message: "no certificates in \(directory)") }
        return CommandResult(text: lines.joined(separator: "\n"))
    }

    /// The sorted names of the `.pem` files, without the extension.
    private static func certificateNames(in directory: String) throws(CommandProblem) -> [String] {
        guard let names = entryNames(in: directory) else {
            throw CommandProblem(message: "cannot read the directory \(directory)")
        }
        return names.filter { $0.hasSuffix(".pem") }.map { String($0.dropLast(4)) }.sorted()
    }

    private func period(from now: WallTime) -> ClosedRange<WallTime> {
        // Clocks of other machines may be an hour behind.
        let start = WallTime(milliseconds: now.milliseconds - min(now.milliseconds, 3_600_000))
        return start...(now + .seconds(86_400 * dayCount))
    }
}
