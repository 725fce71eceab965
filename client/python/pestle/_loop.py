"""What asyncio knows about tasks and callbacks, but offers no interface for."""

import asyncio
import contextlib
from collections.abc import Container, Iterator, Sequence
from functools import partial
from typing import Any


def list_ready() -> Sequence[Any] | None:
    """Return the handles that the event loop is about to run, or None if it does not tell, as with uvloop."""
    return getattr(asyncio.get_running_loop(), "_ready", None)


def has_unretrieved_exception(future: asyncio.Future[Any]) -> bool:
    return bool(getattr(future, "_log_traceback", False))


def list_dependents(future: asyncio.Future[Any], excluded: Container[object]) -> set[asyncio.Future[Any]]:
    """Return the tasks and futures that wait for a future, also through others, but not through excluded ones."""
    found: set[asyncio.Future[Any]] = set()
    unvisited = [future]
    while unvisited:
        for callback, _ in getattr(unvisited.pop(), "_callbacks", None) or ():
            for target in _list_targets(callback):
                if isinstance(target, asyncio.Future) and target not in found and target not in excluded:
                    found.add(target)
                    unvisited.append(target)
    return found


def _list_targets(callback: object) -> Iterator[object]:
    """Yield the objects that a done callback may pass a result to."""
    owner = getattr(callback, "__self__", None)  # await
    yield getattr(owner, "_parent_task", None) if isinstance(owner, asyncio.TaskGroup) else owner
    if isinstance(callback, partial):  # wait_for()
        yield from callback.args
    for cell in getattr(callback, "__closure__", None) or ():  # gather(), shield() and wait()
        with contextlib.suppress(ValueError):  # The variable has no value.
            yield cell.cell_contents
