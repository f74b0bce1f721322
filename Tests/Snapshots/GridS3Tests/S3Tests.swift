import Foundation
import GridSnapshotFormat
import Testing

@testable import GridS3

@Suite("Reaching a bucket")
struct S3Tests {
    private static let keys = ["AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"]

    @Test("The URL follows from the endpoint, the region and the style")
    func urls() throws {
        func url(_ bucket: String, _ environment: [String: String] = [:], usesPath: Bool? = nil) throws
            -> String
        {
            var access = BucketAccess()
            access.usesPathStyle = usesPath
            return try S3Store(
                bucket: bucket, prefix: "", access, environment: Self.keys.merging(environment) { $1 }
            ).url
        }

        #expect(try url("b", ["AWS_REGION": "eu-west-1"]) == "https://b.s3.eu-west-1.amazonaws.com")
        #expect(try url("b.c") == "https://s3.us-east-1.amazonaws.com/b.c")
        #expect(try url("b", ["AWS_ENDPOINT_URL": "http://localhost:9000/"]) == "http://localhost:9000/b")
        #expect(
            try url("b", ["AWS_ENDPOINT_URL": "http://localhost"], usesPath: false) == "http://b.localhost")
        #expect(throws: SnapshotError.self) { try url("b", ["AWS_ENDPOINT_URL": "localhost:9000"]) }
    }

    @Test(
        "A credentials file is read however it was saved",
        arguments: [
            "[default]\naws_access_key_id = id\naws_secret_access_key = a/b+c=\n[other]\naws_access_key_id = x",
            "\u{FEFF}[ default ] # ours\r\n; old = 1\r\n\tAWS_ACCESS_KEY_ID=id  # new\r\naws_secret_access_key: 'a/b+c='\r\n",
            "export AWS_ACCESS_KEY_ID=\"id\"\rAWS_SECRET_ACCESS_KEY=a/b+c=",
        ])
    func credentials(file: String) throws {
        let credentials = try S3Credentials(Array(file.utf8), profile: "default", from: "file")

        #expect(credentials.keyID == "id" && credentials.secret == "a/b+c=" && credentials.token == nil)
    }

    @Test("A missing profile is named, and no secret")
    func missingProfile() {
        let file = Array("[default]\naws_access_key_id = id\naws_secret_access_key = hidden".utf8)

        let error = #expect(throws: SnapshotError.self) {
            try S3Credentials(file, profile: "staging", from: "file")
        }

        #expect(
            error?.description.contains("[staging]") == true && error?.description.contains("hidden") == false
        )
    }

    @Test("A redirection changes Amazon's host, and never an endpoint that was given")
    func movedBucket() throws {
        func url(_ variables: [String: String]) throws -> String {
            try BucketLocation(of: "b", BucketAccess(), AWSEnvironment(variables)).moved(to: "eu-west-2").url
        }

        #expect(try url([:]) == "https://b.s3.eu-west-2.amazonaws.com")
        #expect(try url(["AWS_ENDPOINT_URL": "http://localhost"]) == "http://localhost/b")
    }

    @Test(
        "The server of a profile is used, and that of its services first",
        arguments: [
            "endpoint_url = http://own",
            "endpoint_url = http://other\nservices = local\n[services local]\nsts =\n  endpoint_url = http://sts\ns3 =\n  endpoint_url = http://own",
        ])
    func profileEndpoint(settings: String) throws {
        let file = FileManager.default.temporaryDirectory.appending(path: "config-\(UUID())")
        try "[profile own]\n\(settings)\n".write(to: file, atomically: false, encoding: .utf8)
        defer { try? FileManager.default.removeItem(at: file) }
        let environment = AWSEnvironment(["AWS_CONFIG_FILE": file.path, "AWS_PROFILE": "own"])

        #expect(try BucketLocation(of: "b", BucketAccess(), environment).url == "http://own/b")
    }

    @Test("Only another region that is a name is followed")
    func namedRegion() {
        func region(_ status: Int, header: String? = nil, body: String = "") -> String? {
            S3Answer(
                status: status, fields: header.map { ["x-amz-bucket-region": $0] } ?? [:],
                body: Array(body.utf8),
                region: "ours", secrets: []
            ).rightRegion
        }

        #expect(region(301, header: "eu-west-2") == "eu-west-2")
        #expect(region(400, body: "<Error><Region>eu-west-2</Region></Error>") == "eu-west-2")
        #expect(region(400, header: "ours") == nil && region(200, header: "eu-west-2") == nil)
        #expect(region(301, header: "example.com/") == nil)
    }

    @Test("An error does not repeat a secret that the server has put into its message")
    func echoedSecret() {
        let body = Array("<Error><Code>InvalidToken</Code><Message>bad: hidden\n</Message></Error>".utf8)

        let answer = S3Answer(status: 400, fields: [:], body: body, region: "r", secrets: ["hidden"])

        #expect(answer.summary == "HTTP 400, InvalidToken, bad: ***" && answer.remedy == .renewal)
    }

    @Test("The checksum is MD5 in Base64, as in RFC 1321 and RFC 1864")
    func checksum() {
        #expect(BodyChecksum(of: [])?.field == "Content-MD5: 1B2M2Y8AsgTpgAmY7PhCfg==")
        #expect(BodyChecksum(of: Array("abc".utf8))?.field == "Content-MD5: kAFQmDzST7DWlj99KOF/cg==")
    }

    @Test("A listing is read with its entities, and not when it is cut")
    func listing() {
        let document = Array("<R xmlns='x'><C><Key>a&amp;b</Key></C><C><Key>c</Key></C></R>".utf8)

        #expect(XMLLeaves(document)?.texts(at: "R/C/Key") == ["a&b", "c"])
        #expect(XMLLeaves(document.dropLast(4)) == nil)
    }
}
