# yaml-language-server: $schema=../../../scenarios/schema.json
# The run waits over three minutes for the other consumer to get the jobs.
name: beanstalkd-silent-consumer
about: beanstalkd keeps the jobs of a paused consumer reserved beyond their time to run.
baseline: episodes.0.blow=kill
worlds: [process]
target: {kind: beanstalkd, settings: {binlog: always}}

episodes:
  - {queue: held, blow: pause, victim: consumer}
