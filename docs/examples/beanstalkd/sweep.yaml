# yaml-language-server: $schema=../../../scenarios/schema.json
# Run it with: pestle campaign sweep.yaml --parallel 4 --budget 3m --out sweep
# It fails, because beanstalkd 1.12 loses jobs after some of these faults.
name: beanstalkd-file-sweep
about: A kill and a failed call at every file operation of a beanstalkd server that syncs every write.
target:
  file: system.yaml
  flags: [-s8192] # a few jobs fill a file of the binlog, so the server creates and removes files
workload: {payload: 700..900}
faults: files
