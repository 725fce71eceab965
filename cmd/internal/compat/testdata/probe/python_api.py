"""Prints the public names of the package pestle in the current directory, as a JSON object of facts.

Each parameter has facts of its own, so a new optional parameter changes none. Types are copied
from the source, because their printed form differs between versions of Python.
"""

import ast
import enum
import importlib
import inspect
import json
import sys
import textwrap
from collections.abc import Callable
from typing import Any

PROTOCOLS = {"__enter__", "__exit__", "__aenter__", "__aexit__", "__iter__", "__next__", "__aiter__", "__anext__"}

facts: dict[str, str] = {}


def parse(value: Any) -> ast.stmt | None:
    try:
        return ast.parse(textwrap.dedent(inspect.getsource(value))).body[0]
    except OSError:  # a generated method has no source
        return None


def add(key: str, value: object) -> None:
    facts[key] = "yes"
    if inspect.ismodule(value):
        for name in value.__all__:
            add(f"{key}.{name}", getattr(value, name))
    elif inspect.isclass(value):
        add_class(key, value)
    elif inspect.isfunction(value):
        add_function(key, value)
    elif isinstance(value, property) and value.fget:
        add_types(key, value.fget)


def add_function(key: str, function: Callable[..., object]) -> None:
    facts[f"{key} is"] = "a coroutine function" if inspect.iscoroutinefunction(function) else "a function"
    required = 0
    for position, p in enumerate(inspect.signature(function).parameters.values()):
        if p.kind in (p.VAR_POSITIONAL, p.VAR_KEYWORD):
            facts[f"{key} takes {p.kind.description} arguments"] = "yes"
            continue
        if p.kind != p.KEYWORD_ONLY:
            facts[f"{key}({p.name}) position"] = str(position)
        if p.kind != p.POSITIONAL_ONLY:
            facts[f"{key}({p.name}) keyword"] = "yes"
        if p.default is p.empty:
            required += 1
        else:
            facts[f"{key}({p.name}) default"] = repr(p.default)
    facts[f"{key} required parameters at most"] = str(required)
    add_types(key, function)


def add_types(key: str, function: Callable[..., object]) -> None:
    if isinstance(node := parse(function), ast.FunctionDef | ast.AsyncFunctionDef):
        if node.returns:
            facts[f"{key} type"] = ast.unparse(node.returns)
        for argument in ast.walk(node.args):
            if isinstance(argument, ast.arg) and argument.annotation:
                facts[f"{key}({argument.arg}) type"] = ast.unparse(argument.annotation)


def add_class(key: str, cls: Any) -> None:
    for base in reversed(cls.__mro__[:-1]):
        if base is not cls and not base.__name__.startswith("_"):
            facts[f"{key} extends {base.__name__}"] = "yes"
        if base.__module__.partition(".")[0] == "pestle":
            add_members(key, base)
    if issubclass(cls, enum.Enum):
        facts.update({f"{key}.{member.name} value": repr(member.value) for member in cls})
    if hasattr(cls, "_fields"):  # a further field would break the unpacking of a named tuple
        facts[f"{key} unpacks to"] = ", ".join(cls._fields)
    if hasattr(cls, "__required_keys__"):
        facts[f"{key} required keys at most"] = str(len(cls.__required_keys__))
    # Only the library creates instances of these classes.
    if cls.__name__ not in ("Channel", "Delivery", "Subscription", "State") and inspect.isfunction(cls.__init__):
        add_function(key, cls.__init__)


def add_members(key: str, cls: type) -> None:
    definition = parse(cls)
    assert isinstance(definition, ast.ClassDef)
    for node in ast.walk(definition):
        match node:
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) if node in definition.body and is_public(name):
                add(f"{key}.{name}", getattr(cls, name))
            case ast.AnnAssign(ast.Name(name), annotation) if node in definition.body and is_public(name):
                facts[f"{key}.{name} type"] = ast.unparse(annotation)
            case ast.Attribute(ast.Name("self"), name, ast.Store()) if is_public(name):
                facts[f"{key}.{name}"] = "yes"


def is_public(name: str) -> bool:
    return name in PROTOCOLS or not name.startswith("_")


sys.path.insert(0, ".")
add("python pestle", importlib.import_module("pestle"))
print(json.dumps(facts))
