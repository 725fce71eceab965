name: compat-episodes
target: {kind: pestle}
workload:
  producers: {count: 1, rate: 20/s}
episodes:
  - {queue: waiting, blow: stop}
  - {queue: waiting, blow: kill}
