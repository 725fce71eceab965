# beanstalkd, described in a file. Test this file with: pestle systems check system.yaml
name: beanstalkd
about: A single beanstalkd server. Each channel is a tube.

# -z raises the size limit of a job to fit Pestle's largest message.
start: [beanstalkd, -l, "{host}", -p, "{port}", -z, 2097152, "{binlog}"]
client: [python3, client.py]

settings:
  binlog:
    about: When the server syncs its binlog.
    choices:
      always: [-b, "{data}", -f, 0] # before every response; the first choice is the default
      50ms: [-b, "{data}", -f, 50]
      none: []

can: [defer, lease, touch, requeue, requeue-delay, late-subscriber, late-channel]

promises:
  order: partition
  counts_attempts: true
  not:
    punctual: beanstalkd counts timeouts and delays in whole seconds
    directory-loss: beanstalkd does not sync the directory of a new binlog file
    write-error: beanstalkd turns its binlog off after a failed write
    sync-error: beanstalkd ignores a failed sync
