"""Remembers the failures of submit() for the calls of flush() that must raise them."""

import copy
from typing import NamedTuple
from weakref import WeakKeyDictionary

from ._errors import Error
from ._handling import Handling


class Caller(NamedTuple):
    actor: object  # a task or a thread
    handling: Handling | None

    def answers_for(self, other: Handling | None) -> bool:
        """Report whether this caller's flush() covers another's publishes. Running handlers do not share theirs."""
        return not (other and self.handling and other is not self.handling and other.running and self.handling.running)


class Failures:
    """A failure is kept twice, so that the flush() of one caller cannot hide it from the one who submitted."""

    def __init__(self) -> None:
        self._for_actors: WeakKeyDictionary[object, Error] = WeakKeyDictionary()
        self._for_handlers: dict[Handling, WeakKeyDictionary[object, Error]] = {}
        self._unreported: dict[Handling | None, Error] = {}

    def add(self, caller: Caller, error: Error) -> None:
        error = copy.copy(error)  # The traceback of the original would keep the actor alive.
        self._own(caller).setdefault(caller.actor, error)
        self._unreported.setdefault(caller.handling, error)
        self._merge_ended()

    def take(self, caller: Caller) -> Error | None:
        self._merge_ended()
        errors = [self._own(caller).pop(caller.actor, None), self._for_actors.pop(caller.actor, None)]
        errors += [self._unreported.pop(handling, None) for handling in (caller.handling, None)]
        errors += [error for handling, error in self._unreported.items() if caller.answers_for(handling)]
        return next(filter(None, errors), None)

    def _own(self, caller: Caller) -> WeakKeyDictionary[object, Error]:
        if caller.handling:
            return self._for_handlers.setdefault(caller.handling, WeakKeyDictionary())
        return self._for_actors

    def _merge_ended(self) -> None:
        """Pass on what the handlers that have ended did not flush."""
        for handling in [handling for handling in self._for_handlers if not handling.running]:
            own = self._for_handlers.pop(handling)
            if error := self._unreported.pop(handling, None):
                self._unreported.setdefault(None, error)
                self._for_actors.update(own)
