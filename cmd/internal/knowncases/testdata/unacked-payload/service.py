"""Spools mails from RabbitMQ. With VERSION=buggy a bad payload stays unacknowledged until the broker's timeout."""

import json
import os
import signal
import time

import pika

FIXED = os.environ["VERSION"] == "fixed"
parameters = pika.URLParameters(os.environ["BROKER_URL"])
parameters.heartbeat = 60
parameters.blocked_connection_timeout = 60


def spool(channel, delivery, _, body):
    try:
        mail = json.loads(body)["id"]
    except (ValueError, KeyError, TypeError) as error:
        print("cannot read a mail:", repr(error), flush=True)
        if FIXED:
            channel.basic_reject(delivery.delivery_tag, requeue=False)
        return
    with open(os.environ["EFFECTS"], "a") as effects:
        effects.write(json.dumps(mail) + "\n")
        effects.flush()
        os.fsync(effects.fileno())
    channel.basic_ack(delivery.delivery_tag)


while True:
    try:
        with pika.BlockingConnection(parameters) as connection:
            channel = connection.channel()
            channel.basic_qos(prefetch_count=10)
            channel.basic_consume("spool", spool)
            channel.start_consuming()
    except (
        pika.exceptions.AMQPError,
        pika.adapters.utils.connection_workflow.AMQPConnectorException,
        OSError,
    ) as error:
        print("the consumer stopped:", repr(error), flush=True)
        timed_out = isinstance(error, pika.exceptions.ChannelClosedByBroker) and error.reply_code == 406
        if timed_out and not FIXED:
            signal.pause()  # The consumer is dead, and the rest of the server lives on.
    time.sleep(5)
