// swift-tools-version: 6.3

import PackageDescription

// The manifest is the architecture diagram: one array per layer, arrows point down.

let strict: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .treatAllWarnings(as: .error),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
]

/// Every shipped target; tests use `strict`, because test macros expand to unmarked unsafe code.
let memorySafe: [SwiftSetting] = strict + [.strictMemorySafety()]

/// An optimised build is there to test the optimised modules, so it spends no time on optimising the tests.
let forTests: [SwiftSetting] = strict + [.unsafeFlags(["-Onone"], .when(configuration: .release))]

/// Lifetime annotations for types that borrow spans.
let lifetimes: SwiftSetting = .enableExperimentalFeature("Lifetimes")

func module(
    _ layer: String, _ name: String, _ dependencies: [Target.Dependency] = [], _ extra: [SwiftSetting] = [],
    resources: [Resource]? = nil
) -> Target {
    .target(
        name: name, dependencies: dependencies, path: "\(layer)/\(name)", resources: resources,
        swiftSettings: memorySafe + extra)
}

func tests(_ layer: String, _ name: String, _ dependencies: [Target.Dependency]) -> Target {
    .testTarget(
        name: "\(name)Tests", dependencies: dependencies, path: "Tests/\(layer)/\(name)Tests",
        swiftSettings: forTests)
}

/// For what can be left out of a build together with the libraries that it needs; Homebrew's ngtcp2 lacks GnuTLS.
let withQUIC: TargetDependencyCondition? = .when(platforms: [.linux], traits: ["QUIC"])
let quic: Target.Dependency = .target(name: "GridQUIC", condition: withQUIC)

let foundations: [Target] = [
    module("Sources/Foundations", "GridDeterminism"),
    module("Sources/Foundations", "GridCollections", ["GridDeterminism"], [lifetimes]),
]

let core: [Target] = [
    .target(name: "CGridChecksum", path: "Sources/Core/CGridChecksum"),
    module("Sources/Core", "GridIdentity", ["CGridChecksum", "GridDeterminism"]),
    module("Sources/Core", "GridVersioning", ["GridDeterminism", "GridIdentity"]),
    module("Sources/Core", "GridWire", ["CGridChecksum", "GridCollections", "GridIdentity"], [lifetimes]),
    module("Sources/Core", "GridLink", ["GridCollections", "GridDeterminism", "GridIdentity", "GridWire"]),
    module("Sources/Core", "GridPlacement", ["GridDeterminism", "GridIdentity"]),
    module("Sources/Core", "GridMembership", ["GridDeterminism", "GridIdentity", "GridWire"], [lifetimes]),
    .systemLibrary(
        name: "CLZ4", path: "Sources/Core/CLZ4", pkgConfig: "liblz4",
        providers: [.apt(["liblz4-dev"]), .brew(["lz4"])]),
    .target(name: "CGridMemory", path: "Sources/Core/CGridMemory"),
    module(
        "Sources/Core", "GridStore",
        ["CGridMemory", "CLZ4", "GridCollections", "GridDeterminism", "GridIdentity", "GridVersioning"],
        [lifetimes]),
    module(
        "Sources/Core", "GridReplication",
        [
            "GridCollections", "GridDeterminism", "GridIdentity", "GridPlacement", "GridStore",
            "GridVersioning", "GridWire",
        ], [lifetimes]),
    module(
        "Sources/Core", "GridNode",
        [
            "GridCollections", "GridDeterminism", "GridIdentity", "GridLink", "GridMembership",
            "GridPlacement",
            "GridReplication", "GridStore", "GridVersioning", "GridWire",
        ], [lifetimes]),
]

/// Snapshots: their format and protocol, which touch no operating system, and the places where they are kept.
let snapshots: [Target] = [
    module(
        "Sources/Snapshots", "GridSnapshotFormat",
        [
            "GridCollections", "GridDeterminism", "GridIdentity", "GridLink", "GridReplication", "GridStore",
            "GridVersioning", "GridWire",
        ], [lifetimes]),
    module(
        "Sources/Snapshots", "GridSnapshot",
        [
            "GridCollections", "GridDeterminism", "GridIdentity", "GridLink", "GridNode", "GridReplication",
            "GridSnapshotFormat", "GridStore", "GridVersioning", "GridWire",
        ], [lifetimes]),
    module("Sources/Snapshots", "GridFolder", ["GridCollections", "GridSnapshotFormat"]),
    .systemLibrary(
        name: "CExpat", path: "Sources/Snapshots/CExpat", pkgConfig: "expat",
        providers: [.apt(["libexpat1-dev"]), .brew(["expat"])]),
    module(
        "Sources/Snapshots", "GridS3",
        ["CExpat", "COpenSSL", "GridCollections", "GridHTTPClient", "GridIdentity", "GridSnapshotFormat"]),
]

let runtime: [Target] = [
    .systemLibrary(
        name: "CUV", path: "Sources/Runtime/CUV", pkgConfig: "libuv",
        providers: [.apt(["libuv1-dev"]), .brew(["libuv"])]),
    .systemLibrary(
        name: "COpenSSL", path: "Sources/Runtime/COpenSSL", pkgConfig: "openssl",
        providers: [.apt(["libssl-dev"]), .brew(["openssl@3"])]),
    .target(name: "CGridSystem", path: "Sources/Runtime/CGridSystem"),
    .target(
        name: "CGridTLS", dependencies: ["COpenSSL"], path: "Sources/Runtime/CGridTLS",
        linkerSettings: [.linkedLibrary("ssl"), .linkedLibrary("crypto")]),
    module("Sources/Runtime", "GridTLS", ["CGridTLS", "GridCollections", "GridDeterminism", "GridIdentity"]),
    module(
        "Sources/Runtime", "GridRuntime",
        ["CGridSystem", "CUV", "GridCollections", "GridDeterminism", "GridIdentity", "GridTLS"]),
    module(
        "Sources/Runtime", "GridTransport",
        ["GridDeterminism", "GridIdentity", "GridLink", "GridRuntime", "GridTLS"]),
    .systemLibrary(
        name: "CNGTCP2", path: "Sources/Runtime/CNGTCP2", pkgConfig: "libngtcp2_crypto_gnutls",
        providers: [.apt(["libngtcp2-dev", "libngtcp2-crypto-gnutls-dev", "libgnutls28-dev"])]),
    .target(
        name: "CGridQUIC", dependencies: ["CGridTLS", "CNGTCP2"], path: "Sources/Runtime/CGridQUIC",
        linkerSettings: ["ngtcp2", "ngtcp2_crypto_gnutls", "gnutls"].map { .linkedLibrary($0) }),
    module(
        "Sources/Runtime", "GridQUIC",
        [
            "CGridQUIC", "GridCollections", "GridDeterminism", "GridIdentity", "GridRuntime", "GridTLS",
            "GridTransport",
        ]),
    module(
        "Sources/Runtime", "GridDriver",
        [
            "GridCollections", "GridDeterminism", "GridIdentity", "GridLink", "GridMembership", "GridNode",
            "GridPlacement", "GridReplication", "GridRuntime", "GridSnapshot", "GridSnapshotFormat",
            "GridStore", "GridTLS", "GridTransport", "GridVersioning",
        ]),
]

let library: [Target] = [
    module(
        "Sources", "GridCache",
        [
            "GridCollections", "GridDeterminism", "GridDriver", "GridFolder", "GridIdentity", "GridLink",
            "GridMembership", "GridNode", "GridPlacement", "GridReplication", "GridRuntime", "GridSnapshot",
            "GridSnapshotFormat", "GridStore", "GridTLS", "GridTransport", "GridVersioning", quic,
        ])
]

let examples: [Target] = ["Embedded", "Stampede", "TwoMembers"].map { name in
    .executableTarget(
        name: name, dependencies: ["GridCache"], path: "Sources/Examples/\(name)", swiftSettings: memorySafe)
}

/// What the dashboard is made of, in the order in which its script is put together.
let dashboardParts = [
    "dashboard.html", "dashboard.css", "page.js", "ring.js", "members.js", "numbers.js", "dashboard.js",
]

let programs: [Target] = [
    .systemLibrary(
        name: "CYAML", path: "Sources/Programs/CYAML", pkgConfig: "yaml-0.1",
        providers: [.apt(["libyaml-dev"]), .brew(["libyaml"])]),
    module("Sources/Programs", "GridCommandLine", ["GridIdentity"]),
    module("Sources/Programs", "GridDocument", ["GridIdentity"]),
    module("Sources/Programs", "GridYAML", ["CYAML", "GridDocument"]),
    module(
        "Sources/Programs", "GridConfiguration",
        [
            "GridCommandLine", "GridDocument", "GridFolder", "GridIdentity", "GridLink", "GridMembership",
            "GridNode", "GridPlacement", "GridReplication", "GridSnapshotFormat", "GridStore",
        ]),
    .systemLibrary(
        name: "CLua", path: "Sources/Programs/CLua", pkgConfig: "lua5.1",
        providers: [.apt(["liblua5.1-0-dev", "lua-bitop-dev"])]),
    .target(
        name: "CGridLua", dependencies: ["CLua", "COpenSSL"], path: "Sources/Programs/CGridLua",
        linkerSettings: ["lua5.1", "lua5.1-bitop", "crypto"].map { .linkedLibrary($0) }),
    module("Sources/Programs", "GridTraces", ["GridDeterminism", "GridDocument"]),
    .systemLibrary(
        name: "CXXHash", path: "Sources/Programs/CXXHash", pkgConfig: "libxxhash",
        providers: [.apt(["libxxhash-dev"]), .brew(["xxhash"])]),
    .systemLibrary(
        name: "CLZF", path: "Sources/Programs/CLZF", pkgConfig: "liblzf",
        providers: [.apt(["liblzf-dev"]), .brew(["liblzf"])]),
    .target(name: "CGridCRC64", path: "Sources/Programs/CGridCRC64"),
    module("Sources/Programs", "GridRDB", ["CGridCRC64", "CLZF"]),
    .systemLibrary(
        name: "CZlib", path: "Sources/Programs/CZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
    module("Sources/Programs", "GridGzip", ["CZlib"]),
    module("Sources/Programs", "GridMonitoring", ["GridDeterminism"]),
    module(
        "Sources/Programs", "GridCommands",
        [
            "CGridLua", "CXXHash", "GridCollections", "GridDeterminism", "GridIdentity", "GridMonitoring",
            "GridNode", "GridPlacement", "GridRDB", "GridReplication", "GridStore", "GridTLS", "GridTraces",
            "GridVersioning", "GridWire",
        ], [lifetimes]),
    module(
        "Sources/Programs", "GridSidecar",
        [
            "GridCollections", "GridCommands", "GridDeterminism", "GridDriver", "GridIdentity", "GridLink",
            "GridMembership", "GridMonitoring", "GridNode", "GridPlacement", "GridReplication", "GridRuntime",
            "GridSnapshot", "GridStore", "GridTLS", "GridVersioning",
        ], [lifetimes]),
    .systemLibrary(
        name: "CCURL", path: "Sources/Programs/CCURL", pkgConfig: "libcurl",
        providers: [.apt(["libcurl4-openssl-dev"]), .brew(["curl"])]),
    module("Sources/Programs", "GridHTTPClient", ["CCURL", "COpenSSL", "GridCollections"]),
    .systemLibrary(
        name: "CNGHTTP3", path: "Sources/Programs/CNGHTTP3", pkgConfig: "libnghttp3",
        providers: [.apt(["libnghttp3-dev"])]),
    .target(
        name: "CGridHTTP3", dependencies: ["CGridQUIC", "CNGHTTP3"], path: "Sources/Programs/CGridHTTP3",
        linkerSettings: [.linkedLibrary("nghttp3")]),
    module(
        "Sources/Programs", "GridHTTP3",
        [
            "CGridHTTP3", "GridCollections", "GridDeterminism", "GridIdentity", "GridQUIC", "GridRuntime",
            "GridTLS",
        ]),
    .systemLibrary(
        name: "CMicroHTTPD", path: "Sources/Programs/CMicroHTTPD", pkgConfig: "libmicrohttpd",
        providers: [.apt(["libmicrohttpd-dev"]), .brew(["libmicrohttpd"])]),
    module(
        "Sources/Programs", "GridAdmin",
        [
            "CMicroHTTPD", "GridCache", "GridCollections", "GridDeterminism", "GridDocument", "GridDriver",
            "GridHTTPClient", "GridIdentity", "GridLink", "GridMembership", "GridMonitoring", "GridNode",
            "GridReplication", "GridRuntime", "GridSnapshot", "GridSnapshotFormat", "GridStore", "GridTLS",
            .target(name: "GridHTTP3", condition: withQUIC),
        ], resources: dashboardParts.map { .embedInCode("Page/\($0)") }),
    module(
        "Sources", "GridCacheConfiguration",
        ["GridCache", "GridConfiguration", "GridIdentity", "GridReplication", "GridYAML"]),
    module(
        "Sources", "GridCacheOperations",
        ["GridAdmin", "GridCache", "GridDriver", "GridIdentity", "GridRuntime"]),
    module("Sources", "GridCacheS3", ["GridCache", "GridS3", "GridSnapshotFormat"]),
    .executableTarget(
        name: "gridcached",
        dependencies: [
            "GridAdmin", "GridCache", "GridCacheConfiguration", "GridCacheS3", "GridCollections",
            "GridCommandLine", "GridCommands", "GridConfiguration", "GridDeterminism", "GridDocument",
            "GridDriver", "GridFolder", "GridIdentity", "GridLink", "GridMembership", "GridNode",
            "GridReplication", "GridRuntime", "GridSidecar", "GridSnapshot", "GridStore", "GridTLS",
            "GridTransport", "GridYAML",
        ], path: "Sources/Programs/gridcached", swiftSettings: memorySafe),
    .executableTarget(
        name: "gridctl",
        dependencies: [
            "GridCollections", "GridCommandLine", "GridConfiguration", "GridDeterminism", "GridDocument",
            "GridFolder", "GridGzip", "GridHTTPClient", "GridIdentity", "GridRDB", "GridReplication",
            "GridRuntime", "GridS3", "GridSnapshotFormat", "GridStore", "GridTLS", "GridTraces",
            "GridVersioning", "GridYAML",
        ],
        path: "Sources/Programs/gridctl", swiftSettings: memorySafe),
]

/// What the page about a run is made of, in the order in which its script is put together.
let pageParts = [
    "page.html", "page.css", "data.js", "view.js", "figure.js", "lanes.js", "messages.js", "curves.js",
    "views.js", "events.js", "key.js", "page.js",
]

let simulator: [Target] = [
    module(
        "Simulator", "GridSimulatedCluster",
        [
            "GridCollections", "GridDeterminism", "GridIdentity", "GridLink", "GridMembership", "GridNode",
            "GridPlacement", "GridReplication", "GridStore", "GridVersioning",
        ]),
    module(
        "Simulator", "GridSimulator",
        [
            "GridCollections", "GridConfiguration", "GridDeterminism", "GridDocument", "GridIdentity",
            "GridLink", "GridMembership", "GridNode", "GridPlacement", "GridReplication",
            "GridSimulatedCluster", "GridSnapshot", "GridSnapshotFormat", "GridStore", "GridTraces",
            "GridVersioning", "GridWire",
        ], resources: pageParts.map { .embedInCode("Page/\($0)") }),
    module(
        "Simulator", "GridScenarioFiles", ["GridConfiguration", "GridDocument", "GridSimulator", "GridYAML"]),
    module(
        "Simulator", "GridPlanner",
        [
            "GridDeterminism", "GridDocument", "GridIdentity", "GridMembership", "GridNode", "GridPlacement",
            "GridStore", "GridTraces", "GridVersioning",
        ], resources: [.embedInCode("Report/plan.css")]),
    .target(name: "CGridScenarios", path: "Simulator/CGridScenarios"),
    .executableTarget(
        name: "gridsim",
        dependencies: [
            "CGridScenarios", "GridCommandLine", "GridConfiguration", "GridDeterminism", "GridDocument",
            "GridFolder", "GridGzip", "GridIdentity", "GridNode", "GridPlacement", "GridPlanner",
            "GridReplication", "GridScenarioFiles", "GridSimulatedCluster", "GridSimulator", "GridTraces",
        ],
        path: "Simulator/gridsim", swiftSettings: memorySafe),
]

let benchmarks: [Target] = [
    .executableTarget(
        name: "gridbench",
        dependencies: [
            "GridAdmin", "GridCache", "GridCollections", "GridCommandLine", "GridCommands", "GridDeterminism",
            "GridDriver", "GridHTTPClient", "GridIdentity", "GridLink", "GridMembership", "GridNode",
            "GridPlacement", "GridReplication", "GridRuntime", "GridSimulatedCluster", "GridSimulator",
            "GridStore", "GridTLS", "GridTransport", "GridVersioning", "GridWire", quic,
        ],
        path: "Benchmarks/gridbench",
        swiftSettings: memorySafe),
    .executableTarget(
        name: "gridfuzz",
        dependencies: [
            "GridCollections", "GridCommandLine", "GridCommands", "GridDeterminism", "GridIdentity",
            "GridLink", "GridMembership", "GridNode", "GridPlacement", "GridRDB", "GridReplication",
            "GridRuntime", "GridSnapshot", "GridSnapshotFormat", "GridStore", "GridTLS", "GridTransport",
            "GridVersioning", "GridWire", quic,
        ],
        path: "Benchmarks/gridfuzz",
        swiftSettings: memorySafe),
]

/// For the tests of apps: above both the library and the simulator.
let libraryForTests: [Target] = [
    module(
        "Sources", "GridCacheTesting",
        [
            "GridCache", "GridCollections", "GridDeterminism", "GridDriver", "GridLink", "GridMembership",
            "GridNode", "GridReplication", "GridSimulatedCluster", "GridVersioning",
        ]),
    .executableTarget(
        name: "VirtualCluster", dependencies: ["GridCache", "GridCacheTesting"],
        path: "Sources/Examples/VirtualCluster", swiftSettings: memorySafe),
]

let testing: [Target] = [
    .target(
        name: "GridTestSupport", dependencies: ["GridIdentity"], path: "Tests/GridTestSupport",
        swiftSettings: strict),
    tests("Foundations", "GridDeterminism", ["GridDeterminism"]),
    tests("Foundations", "GridCollections", ["GridCollections", "GridDeterminism"]),
    tests("Core", "GridIdentity", ["GridDeterminism", "GridIdentity"]),
    tests("Core", "GridVersioning", ["GridDeterminism", "GridIdentity", "GridVersioning"]),
    tests("Core", "GridWire", ["GridDeterminism", "GridIdentity", "GridWire"]),
    tests("Core", "GridPlacement", ["GridDeterminism", "GridIdentity", "GridPlacement"]),
    tests("Core", "GridMembership", ["GridDeterminism", "GridIdentity", "GridMembership", "GridWire"]),
    tests(
        "Core", "GridStore",
        ["GridCollections", "GridDeterminism", "GridIdentity", "GridStore", "GridVersioning"]),
    tests(
        "Core", "GridLink",
        ["GridCollections", "GridDeterminism", "GridIdentity", "GridLink", "GridWire"]),
    tests(
        "Core", "GridReplication",
        [
            "GridCollections", "GridDeterminism", "GridIdentity", "GridReplication", "GridStore",
            "GridVersioning", "GridWire",
        ]),
    tests(
        "Core", "GridNode",
        [
            "GridCollections", "GridDeterminism", "GridIdentity", "GridLink", "GridMembership", "GridNode",
            "GridPlacement", "GridReplication", "GridStore", "GridVersioning", "GridWire",
        ]),
    tests(
        "Snapshots", "GridSnapshot",
        [
            "GridCollections", "GridDeterminism", "GridIdentity", "GridReplication", "GridSnapshot",
            "GridSnapshotFormat", "GridStore", "GridVersioning", "GridWire",
        ]),
    tests("Snapshots", "GridFolder", ["GridFolder", "GridSnapshotFormat"]),
    tests("Snapshots", "GridS3", ["GridS3", "GridSnapshotFormat"]),
    tests("Runtime", "GridTLS", ["GridDeterminism", "GridIdentity", "GridTLS"]),
    tests(
        "Runtime", "GridRuntime",
        ["GridCollections", "GridDeterminism", "GridIdentity", "GridRuntime", "GridTestSupport"]),
    tests("Runtime", "GridDriver", ["GridCollections", "GridDeterminism", "GridDriver", "GridReplication"]),
    tests(
        "Runtime", "GridTransport",
        [
            "GridCollections", "GridDeterminism", "GridIdentity", "GridLink", "GridRuntime", "GridTLS",
            "GridTestSupport", "GridTransport", quic,
        ]),
    tests(
        "Runtime", "GridQUIC",
        ["GridDeterminism", "GridIdentity", "GridRuntime", "GridTLS", "GridTransport", quic]),
    tests(
        "Programs", "GridConfiguration",
        ["GridConfiguration", "GridDeterminism", "GridDocument", "GridIdentity", "GridNode", "GridYAML"]),
    tests("Programs", "GridRDB", ["GridDeterminism", "GridRDB"]),
    tests("Programs", "GridCommandLine", ["GridCommandLine"]),
    tests("Programs", "GridDocument", ["GridDeterminism", "GridDocument", "GridIdentity", "GridYAML"]),
    tests(
        "Programs", "GridCommands",
        [
            "GridCollections", "GridCommands", "GridDeterminism", "GridIdentity", "GridLink",
            "GridMonitoring", "GridNode", "GridPlacement", "GridRDB", "GridReplication", "GridStore",
            "GridVersioning",
        ]),
    tests(
        "Programs", "GridSidecar",
        [
            "GridCollections", "GridCommands", "GridDeterminism", "GridDriver", "GridIdentity", "GridLink",
            "GridMembership", "GridMonitoring", "GridNode", "GridReplication", "GridRuntime", "GridSidecar",
            "GridStore", "GridVersioning",
        ]),
    tests(
        "Programs", "GridAdmin",
        [
            "GridAdmin", "GridCache", "GridCacheTesting", "GridCollections", "GridDeterminism",
            "GridDocument", "GridDriver", "GridIdentity", "GridMembership", "GridMonitoring", "GridNode",
            "GridReplication", "GridRuntime", "GridTestSupport",
        ]),
    tests(
        "Programs", "gridcached",
        [
            "GridAdmin", "GridCache", "GridCacheConfiguration", "GridCollections", "GridCommands",
            "GridConfiguration", "GridDeterminism", "GridDriver", "GridIdentity", "GridLink",
            "GridMembership", "GridNode", "GridRuntime", "GridSidecar", "GridStore", "GridTLS",
            "GridTransport", "GridYAML", "gridcached",
        ]),
    tests(
        "Programs", "gridctl",
        [
            "GridCommandLine", "GridDeterminism", "GridDocument", "GridHTTPClient", "GridIdentity", "GridRDB",
            "GridSnapshotFormat", "GridStore", "GridTLS", "GridVersioning", "GridYAML", "gridctl",
        ]),
    .testTarget(
        name: "GridCacheTests",
        dependencies: [
            "GridCache", "GridCollections", "GridDeterminism", "GridDriver", "GridIdentity", "GridLink",
            "GridNode", "GridPlacement", "GridReplication", "GridRuntime", "GridStore", "GridTestSupport",
            "GridTransport", "GridVersioning",
        ],
        path: "Tests/GridCacheTests", exclude: ["Fixtures"],
        swiftSettings: forTests),
    .testTarget(
        name: "GridCacheConfigurationTests", dependencies: ["GridCache", "GridCacheConfiguration"],
        path: "Tests/GridCacheConfigurationTests", swiftSettings: forTests),
    .testTarget(
        name: "GridCacheOperationsTests",
        dependencies: [
            "GridCache", "GridCacheOperations", "GridCacheTesting", "GridCollections", "GridHTTPClient",
        ],
        path: "Tests/GridCacheOperationsTests", swiftSettings: forTests),
    .testTarget(
        name: "GridCacheTestingTests",
        dependencies: ["GridCache", "GridCacheTesting", "GridNode", "GridStore", "GridVersioning"],
        path: "Tests/GridCacheTestingTests", swiftSettings: forTests),
    .testTarget(
        name: "SimulationTests",
        dependencies: [
            "GridConfiguration", "GridDeterminism", "GridDocument", "GridIdentity", "GridMembership",
            "GridNode", "GridPlanner", "GridReplication", "GridScenarioFiles", "GridSimulatedCluster",
            "GridSimulator", "GridSnapshot", "GridSnapshotFormat", "GridStore", "GridTraces",
            "GridVersioning", "GridYAML",
        ],
        path: "Tests/SimulationTests", swiftSettings: forTests),
    .testTarget(
        name: "IntegrationTests",
        dependencies: [
            "GridCache", "GridCollections", "GridIdentity", "GridTestSupport", "gridcached", "gridctl",
            "gridsim",
        ],
        path: "Tests/IntegrationTests",
        swiftSettings: forTests),
    .testTarget(name: "HouseRulesTests", path: "Tests/HouseRulesTests", swiftSettings: forTests),
]

/// If set, the only test targets; SwiftPM compiles all into one program, and a sanitizer runs few of them.
let chosenTests = Context.environment["GRID_TEST_TARGETS"]?.split(separator: " ").map(String.init)

let package = Package(
    name: "GridCache",
    // `InlineArray` and `Array.span` need it.
    platforms: [.macOS(.v26)],
    // The programs are not listed, so that they stay out of an app's build plan; `--product gridcached` works nevertheless.
    products: [
        .library(name: "GridCache", targets: ["GridCache"]),
        .library(name: "GridCacheConfiguration", targets: ["GridCacheConfiguration"]),
        .library(name: "GridCacheOperations", targets: ["GridCacheOperations"]),
        .library(name: "GridCacheS3", targets: ["GridCacheS3"]),
        .library(name: "GridCacheTesting", targets: ["GridCacheTesting"]),
    ],
    traits: [
        .default(enabledTraits: ["QUIC"]),
        .trait(
            name: "QUIC",
            description:
                "On Linux, members can be connected by QUIC, which needs ngtcp2 and GnuTLS; gridcached serves HTTP/3, "
                + "which also needs nghttp3."),
    ],
    targets: [
        foundations, core, snapshots, runtime, library, programs, simulator, benchmarks, libraryForTests,
        examples, testing,
    ].flatMap { $0 }.filter { !$0.isTest || chosenTests?.contains($0.name) != false }
)
