"""A Celery task that bills an order.

    python3 -m celery -A tasks worker   run a worker
    python3 tasks.py                    send a task for each order id on standard input

The variable BUG switches one setting back to Celery's default:

    BUG=ack-first     acknowledge a task before it runs
    BUG=worker-lost   give up the task of a pool process that dies
"""

import os
import sys

from celery import Celery  # type: ignore

BUG = os.environ.get("BUG", "none")

app = Celery("tasks", broker=os.environ["BROKER_URL"])
app.conf.update(
    task_acks_late=BUG != "ack-first",
    task_reject_on_worker_lost=BUG != "worker-lost",
    broker_transport_options={"confirm_publish": True},
)


# Celery acknowledges a task that raises, so an error such as a full disk needs a retry.
@app.task(name="bill", autoretry_for=(OSError,), retry_backoff=True, max_retries=None)  # type: ignore
def bill(order: str) -> None:
    with open(os.environ["INVOICES"], "a") as invoices:
        print(order, file=invoices)


def send() -> None:
    """Send tasks as your web application does. Only this function is written for Pestle."""
    for line in sys.stdin:
        try:
            bill.delay(line.strip())
            print("accepted", flush=True)
        except Exception as error:  # noqa: BLE001 - the task may have been sent all the same
            print("unknown", repr(error), flush=True)


if __name__ == "__main__":
    send()
