"""Carries a W3C trace context from a delivery to the messages that its handler publishes."""

import re
from collections.abc import Callable, Mapping

from . import _handling
from ._errors import log

_PARENT = re.compile(r"(?!ff)([0-9a-f]{2})-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}(-[!-~]{0,200})?")
_PRINTABLE = re.compile(r"[\t -~]*")
_BLANKS = " \t"
_MAX_STATE, _MAX_ENTRIES, _LONG_ENTRY = 512, 32, 128  # the standard's limits for a tracestate


def inherit(own: Mapping[str, str], inject: Callable[[dict[str, str]], object] | None) -> dict[str, str]:
    """Return the headers to add to a message's own: the injected trace context, or that of the delivery."""
    handling = _handling.current.get()
    if not inject and not (handling and handling.headers):
        return {}
    names = {str(name).lower() for name in own}
    if "traceparent" in names:
        return {}
    injected: dict[str, str] = {}
    try:
        if inject:
            inject(injected)
        added = {name: value for name, value in injected.items() if name.lower() not in ("traceparent", "tracestate")}
        added |= extract(injected) or extract(handling.headers if handling else {})
    except Exception:  # noqa: BLE001 - A trace is not worth a failure.
        log.exception("publishing without a trace context, because inject has failed")
        return {}
    return {name: value for name, value in added.items() if name.lower() not in names}


def extract(headers: Mapping[str, str]) -> dict[str, str]:
    """Return the valid part of the trace context in some headers."""
    lowered = {name.lower(): headers[name] for name in sorted(headers)}
    match = _PARENT.fullmatch(lowered.get("traceparent", "").strip(_BLANKS))
    if not match or (match[1] == "00" and match[2]):
        return {}
    state = lowered.get("tracestate", "")
    if _PRINTABLE.fullmatch(state) and (state := _shorten(state)):
        return {"traceparent": match[0], "tracestate": state}
    return {"traceparent": match[0]}


def _shorten(state: str) -> str:
    entries = [entry for part in state.split(",") if (entry := part.strip(_BLANKS))][:_MAX_ENTRIES]
    for longer_than in (_LONG_ENTRY, 0):
        for i in reversed(range(len(entries))):
            if len(entries[i]) > longer_than and len(",".join(entries)) > _MAX_STATE:
                del entries[i]
    return ",".join(entries)
