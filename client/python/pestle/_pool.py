"""The threads on which blocking handlers run."""

import threading
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor

_NAME = "pestle-handler"


class HandlerPool:
    """An executor refuses work once the main thread has ended. Each handler then gets a thread of its own."""

    def __init__(self, size: int) -> None:
        self._executor = ThreadPoolExecutor(size, _NAME)
        self._daemon = threading.current_thread().daemon

    def start(self, handler: Callable[[], object]) -> Future[object]:
        try:
            return self._executor.submit(handler)
        except RuntimeError as error:
            if "interpreter shutdown" not in str(error):
                raise
        result: Future[object] = Future()
        result.set_running_or_notify_cancel()
        threading.Thread(target=_run, args=(handler, result), name=_NAME, daemon=self._daemon).start()
        return result

    def close(self) -> None:
        self._executor.shutdown(wait=False)


def _run(handler: Callable[[], object], result: Future[object]) -> None:
    try:
        result.set_result(handler())
    except BaseException as error:  # noqa: BLE001 - The future passes it on.
        result.set_exception(error)
