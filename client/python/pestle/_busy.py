"""The rules for a node that refuses publishes because it is busy; see client/doc.go."""

import math
import time

BUSY = "REFUSED"

_SEARCH_INTERVAL = 60.0  # A link looks again for a node that is not busy after this time.
_SHORTEST_RESPONSE, _LONGEST_RESPONSE = 0.1, 5.0  # A broker responds to every publish within the longer time.


class Search:
    """Counts the busy nodes that a link has left. A move holds up all publishes, and gains nothing if all are busy."""

    def __init__(self) -> None:
        self._began, self._moves = -math.inf, 0

    def may_move(self, nodes: int) -> bool:
        """Report whether the search may try another of the nodes, and count the move if so."""
        if time.monotonic() - self._began >= _SEARCH_INTERVAL:
            self._began, self._moves = time.monotonic(), 0
        if self._moves >= nodes - 1:
            return False
        self._moves += 1
        return True


def time_for_retry(waited: float) -> float:
    """Return the time that a retry must have left, given how long an attempt waited for its refusal.

    A response after the deadline would turn a sure refusal into an unknown outcome.
    """
    return min(_SHORTEST_RESPONSE + 2 * waited, _LONGEST_RESPONSE)
