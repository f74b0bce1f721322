import GridCommandLine
import GridFolder

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Finds the files of an append-only folder, each of which may have been compressed to a name with `.gz`.
///
/// Memory safety: no call keeps the pointer to a path.
enum AppendOnlyFolder {
    private static let maximumManifestByteCount = 128 << 10

    /// Opens the files of a folder or a manifest; `nil` if the path names a file that stands alone.
    ///
    /// All are opened at once, so that they stay readable if a running server rewrites and deletes them.
    static func files(at path: String) throws(CommandProblem) -> [InputFile]? {
        guard path != "-" else { return nil }
        if let inside = manifests(in: path) {
            let found = inside.isEmpty ? manifests(in: path + "/appendonlydir") ?? [] : inside
            guard found.count == 1 else {
                throw CommandProblem(
                    message: "\(path) is a folder with \(found.count) manifests of append-only files; "
                        + "name one manifest, an RDB file or an append-only file")
            }
            return try files(listedIn: found[0])
        }
        if isManifest(path) { return try files(listedIn: path) }
        let (folder, name) = split(path)
        // A part is named like `appendonly.aof.2.base.rdb`. A base that Redis 6 wrote keeps its plain name, so check the manifests too.
        let words = uncompressed(name).split(separator: ".").suffix(3).map(String.init)
        let isNamedAsPart = words.count == 3 && Int(words[0]) != nil && ["base", "incr"].contains(words[1])
        for manifest in manifests(in: folder.isEmpty ? "." : folder) ?? [] {
            // A damaged manifest is no reason to refuse another file beside it.
            guard (try? read(manifest))?.names.contains(uncompressed(name)) == true else { continue }
            let files = try files(listedIn: manifest)
            guard files.allSatisfy({ $0.byteCount == 0 || split($0.name).name == name }) else {
                throw problem(ofPart: path)
            }
            return files
        }
        guard !isNamedAsPart else { throw problem(ofPart: path) }
        return nil
    }

    static func problem(ofPart name: String) -> CommandProblem {
        CommandProblem(
            message: "\(name) is only one part of an append-only folder, so it lacks keys or has old ones; "
                + "name the folder with the manifest")
    }

    private static func files(listedIn manifest: String) throws(CommandProblem) -> [InputFile] {
        var files: [InputFile] = []
        for name in try read(manifest).names {
            let path = split(manifest).folder + name
            guard let found = [path, path + ".gz"].first(where: exists) else {
                throw CommandProblem(
                    message: "\(manifest) lists \(ImportSummary.quoted(Array(name.utf8))), which is missing; "
                        + "copy the folder again while the server is not rewriting it")
            }
            files.append(try InputFile(found))
        }
        return files
    }

    private static func read(_ manifest: String) throws(CommandProblem) -> AppendOnlyManifest {
        let bytes = try InputFile(manifest).beginning()
        guard bytes.count <= maximumManifestByteCount else {
            throw CommandProblem(
                message: "\(manifest) is too long for a manifest; check it with redis-check-aof")
        }
        return try AppendOnlyManifest(bytes, at: manifest)
    }

    /// The paths of the manifests; `nil` unless the path names a folder that can be listed.
    private static func manifests(in folder: String) -> [String]? {
        // A server writes a new manifest under a temporary name first.
        entryNames(in: folder)?.filter { isManifest($0) && !$0.hasPrefix("temp-") }
            .map { folder + (folder.hasSuffix("/") ? "" : "/") + $0 }
    }

    private static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }

    private static func isManifest(_ name: String) -> Bool { uncompressed(name).hasSuffix(".manifest") }

    private static func uncompressed(_ name: String) -> String {
        name.hasSuffix(".gz") ? String(name.dropLast(3)) : name
    }

    /// Splits a path into its folder, which is empty or ends with a slash, and its file name.
    private static func split(_ path: String) -> (folder: String, name: String) {
        let start = path.lastIndex(of: "/").map(path.index(after:)) ?? path.startIndex
        return (String(path[..<start]), String(path[start...]))
    }
}
