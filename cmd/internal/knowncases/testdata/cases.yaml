# Services with a known defect. Each has a folder with app.yaml, in which VERSION is buggy or fixed.
#
#   report       the public report; a planted defect has none
#   blame        a violation that the buggy version must get: its property, and a regular expression for its fault's name
#   miss         why Pestle is known to miss the defect
#   lossy_store  how a store of the case loses inputs; the fixed version may fail if the verdict blames only that store
#   refusal      for a known miss without a verdict, a part of the error with which Pestle refuses both versions
#   fix_settings the scenario keys that the fixed version sets, as --set takes them
#   system       the broker to install
#   programs     what must be on PATH, beside the language's own tools

- name: asynq-recover-once
  defect: Asynq 0.18.0 looks for abandoned tasks only once.
  fix: Upgrade to 0.18.1.
  report: https://github.com/hibiken/asynq/issues/286
  blame: {property: no-lost-effects, fault: ^kill}
  system: redis

- name: bull-long-lock
  defect: A dead worker's jobs stay locked for two hours.
  fix: Use a short lock, and renew it.
  report: https://github.com/firecrawl/firecrawl/pull/429
  blame: {property: no-lost-effects, fault: ^kill}
  system: redis

- name: bullmq
  defect: BullMQ 5.7.13 stops after an outage.
  fix: Upgrade to 5.7.14.
  report: https://github.com/taskforcesh/bullmq/issues/2466
  blame: {property: application-progress, fault: ^outage/}
  system: redis

- name: celery-countdown
  defect: A countdown of two hours outlasts the visibility timeout, so Celery repeats the task.
  fix: Lengthen the visibility timeout.
  report: https://github.com/celery/celery/issues/2481
  blame: {property: no-repeated-effects, fault: ""}
  miss: A first effect must come within 10 minutes.
  refusal: its first effect must come within phases.warm_up.within
  system: redis

- name: celery-hang
  defect: A task that hangs on a query blocks its worker.
  fix: Give the task a time limit.
  report: https://github.com/hypothesis/lms/issues/5428
  blame: {property: application-progress, fault: silence/.*db}
  system: rabbitmq
  programs: [initdb, postgres, psql]

- name: dependency-errors
  defect: A consumer has four mistakes in handling the errors of an HTTP API.
  fix: Check the status, use a timeout, retry without a limit, and skip bad JSON.
  blame: {property: no-lost-effects, fault: ^(http-|outage/payments)}
  system: redis

- name: flush-discards
  defect: A failed flush discards its batch.
  fix: Put the batch back into the buffer.
  report: https://github.com/bytedance/deer-flow/pull/4082
  blame: {property: no-lost-effects, fault: ^disk-full/}
  system: redis

- name: flush-repeats
  defect: A flush inserts events again if a later chunk fails or its lock expires.
  fix: Trim each chunk, lengthen the lock, and skip known events.
  report: https://github.com/Openpanel-dev/openpanel/pull/417
  blame: {property: no-repeated-effects, fault: ^(backlog-error|hold|silence|outage)/}
  system: redis

- name: huey-sigterm
  defect: SIGTERM interrupts Huey's running task.
  fix: Stop the worker with SIGINT.
  report: https://github.com/coleifer/huey/issues/514
  blame: {property: no-lost-effects, fault: ^(deploy|stop)/}
  fix_settings: [application.processes.0.stop_signal=SIGINT]
  system: redis

- name: kafkajs-restart
  defect: KafkaJS 1.16.0 does not restart its consumer.
  fix: Upgrade to 2.2.4.
  report: https://github.com/tulios/kafkajs/issues/1299
  blame: {property: application-progress, fault: ^outage/}
  system: kafka

- name: lock-twice
  defect: Two workers select and lock the same job.
  fix: Lock only a job that is not locked.
  report: https://github.com/seatgeek/djjob/issues/2
  blame: {property: no-repeated-effects, fault: ^(race|hold)/}

- name: nats-py-gives-up
  defect: nats.py stays closed after 60 attempts to reconnect.
  fix: Reconnect without a limit.
  report: https://github.com/nats-io/nats.py/issues/735
  blame: {property: application-progress, fault: ^outage/.*long}
  system: nats

- name: outbox-gap
  defect: A relay skips a row that is committed late.
  fix: Mark each row as sent.
  report: https://github.com/eugene-khyst/postgresql-event-sourcing/issues/2
  blame: {property: no-lost-effects, fault: ^(hold|late-reply)/}
  system: redis
  programs: [initdb, postgres, psql]

- name: paho-resubscribe
  defect: Paho loses its subscription when it reconnects.
  fix: Keep the session, and subscribe at each connection.
  report: https://github.com/eclipse-paho/paho.mqtt.python/issues/573
  blame: {property: application-progress, fault: ^outage/.*mqtt}
  lossy_store: A kill of Mosquitto can lose the messages that it has just acknowledged.
  programs: [mosquitto]

- name: pgqueuer-stale-limit
  defect: In PgQueuer 1.0.1, the job of a dead worker fills the concurrency limit.
  fix: Upgrade to 1.0.2.
  report: https://github.com/janbjorge/pgqueuer/issues/630
  blame: {property: application-progress, fault: ^kill}
  programs: [initdb, postgres, psql]

- name: planted-balance
  defect: A redelivery adds its amount to a balance again.
  fix: Add only the amount of a new order.
  blame: {property: application-invariant, fault: ^kill}
  system: redis

- name: planted-dedup-race
  defect: Two workers both find no invoice, and both insert one.
  fix: Check and insert in one transaction.
  blame: {property: no-repeated-effects, fault: ^(race|hold)/}
  system: redis

- name: planted-two-effects
  defect: After a crash, the guard against repeats skips the outgoing message.
  fix: Announce a known invoice too.
  blame: {property: no-lost-effects, fault: ^kill}
  system: redis

- name: poison-blocks
  defect: An event that cannot be handled blocks the consumer.
  fix: Set that event aside.
  report: https://github.com/absmach/magistrala/issues/652
  blame: {property: application-progress, fault: ^input/}
  system: redis

- name: poison-sweep
  defect: A sweep queues a dropped delivery again forever.
  fix: Give the delivery a final status.
  report: https://github.com/nazarli-shabnam/clevis/issues/458
  blame: {property: application-progress, fault: ^input/}
  system: redis

- name: poll-twice
  defect: A poll starts a job again before its worker has marked it as running.
  fix: Mark the job before its worker starts.
  report: https://github.com/MikeAndrianov/ant/pull/5
  blame: {property: no-repeated-effects, fault: ^(race|hold|late-reply)/}
  system: redis

- name: procrastinate-stalled
  defect: Procrastinate strands the job of a killed worker.
  fix: Retry stalled jobs periodically.
  report: https://github.com/procrastinate-org/procrastinate/issues/307
  blame: {property: no-lost-effects, fault: ^kill}
  programs: [initdb, postgres]

- name: redis-py-half-open
  defect: redis-py waits forever on a dead connection.
  fix: Use a socket timeout.
  report: https://github.com/redis/redis-py/issues/1305
  blame: {property: application-progress, fault: silence/}
  system: redis

- name: retry-move
  defect: A retry is lost between the set of delayed tasks and the queue.
  fix: Move it in one step.
  report: https://github.com/thoas/bokchoy/issues/7
  blame: {property: no-lost-effects, fault: ^kill-error/}
  system: redis

- name: rq-blpop
  defect: With several queues, RQ loses a job that it has just popped.
  fix: Use one queue for each worker.
  report: https://github.com/rq/rq/issues/1716
  blame: {property: no-lost-effects, fault: ^kill}
  system: redis

- name: scheduler-twice
  defect: The scheduler of each instance enqueues the same job.
  fix: Share the record of enqueued jobs.
  report: https://github.com/sidekiq-scheduler/sidekiq-scheduler/pull/104
  blame: {property: no-repeated-effects, fault: .*}
  system: redis

- name: sqs-consumer-batch
  defect: With sqs-consumer 5.5.0, one failing message repeats its batch.
  fix: Upgrade to 6.2.1, and return the messages that were handled.
  report: https://github.com/bbc/sqs-consumer/issues/245
  blame: {property: no-repeated-effects, fault: ^input/}
  system: redis

- name: sqs-consumer-stops
  defect: sqs-consumer 4.1.0 stops polling after a connection error.
  fix: Upgrade to 5.8.0.
  report: https://github.com/bbc/sqs-consumer/pull/151
  blame: {property: application-progress, fault: ^outage/.*sqs}

- name: sweep-null
  defect: A sweep never finds a notification whose first job was lost.
  fix: Store a due time with the notification.
  report: https://github.com/textbee/textbee/issues/111
  blame: {property: no-lost-effects, fault: ^kill}
  system: redis
  programs: [initdb, postgres, psql]

- name: taskiq-deploy
  defect: Taskiq 0.11.8 abandons its running tasks on SIGTERM.
  fix: Upgrade to 0.11.9.
  report: https://github.com/taskiq-python/taskiq/issues/380
  blame: {property: no-lost-effects, fault: ^(deploy|stop)/}
  system: redis

- name: unacked-payload
  defect: A bad payload stays unacknowledged until RabbitMQ's timeout ends the consumer.
  fix: Reject the payload.
  report: https://github.com/linagora/james-project/issues/5304
  blame: {property: application-progress, fault: ^input/}
  system: rabbitmq

- name: xread-gap
  defect: A reader of a stream misses an event between two polls.
  fix: Look up the end of the stream once.
  report: https://github.com/scaleapi/scale-agentex/pull/241
  blame: {property: no-lost-effects, fault: .}
  miss: No input is aimed at an idle loop.
  system: redis
