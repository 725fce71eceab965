"""The limits on the publishes that a client holds, and how topics share them."""

from collections import OrderedDict
from collections.abc import Hashable

from ._shared import Shared

_RESERVE_DIVISOR = 4  # Each share leaves a quarter as many bytes free as it uses, in case it stalls.


class Share[T]:
    """The publishes that a full topic or an unreachable cluster would hold up together."""

    def __init__(self, destination: Hashable) -> None:
        self.destination = destination
        self.count = self.size = 0
        self.held_up = 0  # those that have met an obstacle; the share is stalled while there are any
        self.line: OrderedDict[T, int] = OrderedDict()  # those that wait for room, with their sizes


class Buffer[T]:
    def __init__(self, shared: Shared) -> None:
        self._config, self._stats = shared.config, shared.stats
        self._stalled = 0  # the number of publishes in stalled shares
        self._shares: dict[Hashable, Share[T]] = {}
        self.turns: dict[Share[T], None] = {}  # the shares with a line, the longest unserved first

    def share_of(self, destination: Hashable) -> Share[T]:
        return self._shares.get(destination) or self._shares.setdefault(destination, Share(destination))

    def enter(self, share: Share[T], publish: T, size: int) -> bool:
        """Report whether a publish has got room at once. Otherwise it waits for admit_next()."""
        if not self.turns and self._fits(share, size):
            self.add(share, 1, size, 0)
            return True
        share.line[publish], self.turns[share] = size, None
        return False

    def leave_line(self, share: Share[T], publish: T) -> None:
        del share.line[publish]
        if not share.line:
            del self.turns[share]
            self._forget_unused(share)

    def admit_next(self) -> T | None:
        """Give room to a waiting publish and return it, if one fits."""
        for share in self.turns:
            publish, size = next(iter(share.line.items()))
            if self._fits(share, size):
                self.add(share, 1, size, 0)
                self.turns[share] = self.turns.pop(share)
                self.leave_line(share, publish)
                return publish
            if not share.count and not self._stalled:
                break  # Small messages must not starve a large one.
        return None

    def _fits(self, share: Share[T], size: int) -> bool:
        stats, config = self._stats, self._config
        count = stats.pending - (0 if share.held_up else self._stalled)
        needed = stats.pending_bytes + size + share.size // _RESERVE_DIVISOR
        return not stats.pending or (count < config.max_pending and needed <= config.max_pending_bytes)

    def add(self, share: Share[T], count: int, size: int, held_up: int) -> None:
        if share.held_up:
            self._stalled -= share.count
        self._stats.pending += count
        self._stats.pending_bytes += size
        share.count, share.size, share.held_up = share.count + count, share.size + size, share.held_up + held_up
        if share.held_up:
            self._stalled += share.count
        self._forget_unused(share)

    def _forget_unused(self, share: Share[T]) -> None:
        if not share.count and not share.line:
            del self._shares[share.destination]
