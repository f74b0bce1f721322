# The Swift Package Index builds the manual on Linux, because it cannot install C libraries on macOS.
# Its default image lacks some of them; see "Releases" in .github/CONTRIBUTING.md.
version: 1
builder:
  configs:
    - platform: linux
      target: GridCache
      documentation_targets: [GridCache, GridCacheTesting]
