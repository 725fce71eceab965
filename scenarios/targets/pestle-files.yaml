# yaml-language-server: $schema=../schema.json
# Run it with pestle campaign targets/pestle-files. See docs/guides/other-tools.md.
name: pestle-files
about: A kill and a failed call at every file operation of Pestle's own broker.
worlds: [process]
faults: files
# Small files roll and are compacted, and a small cache makes deliveries read them.
target: {kind: pestle, knobs: {file_size: 16KiB, cache: 4KiB}, flags: [--stop-grace-period=0]}
workload: {payload: 2500..3000}
