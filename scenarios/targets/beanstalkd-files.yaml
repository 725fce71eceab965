# yaml-language-server: $schema=../schema.json
# Run it with pestle campaign targets/beanstalkd-files. See docs/guides/other-tools.md.
name: beanstalkd-files
about: A kill and a failed call at every file operation of a beanstalkd server that syncs every write.
worlds: [process]
faults: files
# A few jobs fill a file of the binlog.
target: {kind: beanstalkd, settings: {binlog: always}, flags: [-s8192]}
workload: {payload: 700..900}

avoidable:
  - name: binlog-faults
    reason: No fault comes at a read or write of the binlog, and no sync loses data by failing or by a power loss, because beanstalkd 1.12 then loses or damages jobs (beanstalkd-compaction, beanstalkd-torn-job, beanstalkd-536, beanstalkd-477, beanstalkd-unreadable-binlog).
    sets: {files.skip: "fsync-error, * open|read|write, power-loss sync"}
