# yaml-language-server: $schema=../schema.json
# Run it with pestle campaign targets/nsq-files. See docs/guides/other-tools.md.
name: nsq-files
about: A kill and a failed call at every file operation of an nsqd that keeps every message on disk.
worlds: [process]
faults: files
target: {kind: nsq, flags: [--mem-queue-size=0, --sync-every=1, --max-bytes-per-file=16384]}
workload: {payload: 2500..3000, consume: after-chaos}
files: {skip: fsync-error}

omits:
  - name: power-loss
    reason: No power loss follows a failed sync, because nsqd acknowledges a message before it syncs it.
    restores: {files.skip: none}
  - name: consumers-during-kills
    reason: No consumer runs until the last restart, because a kill makes nsqd lose the messages that are in flight.
    restores: {workload.consume: always}

avoidable:
  - name: reads-and-first-messages
    reason: No read fails, and no kill or full disk comes at a topic's first message, because nsqd 1.3.0 then loses messages (nsq-unreadable-file, nsq-unreadable-metadata, nsq-first-message).
    sets: {files.skip: "fsync-error, file-error open|read *.diskqueue.*, kill|disk-full * *.diskqueue.* publish-1|publish-3|publish-5|publish-6 1"}
