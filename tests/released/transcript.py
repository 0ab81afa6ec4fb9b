"""The format of transcripts, and the rules by which two results of a command are compared. See README.md."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path

INDENT = "    "

# Values that differ between two runs of one program. Each replacement keeps the notation, which scripts parse.
VOLATILE = [
    (r"\b0x[1-9a-f][0-9a-f]*\b", "0x1"),
    (r"\b[A-Z][a-z]{2} [A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d UTC \d{4}", "Thu Jan 01 00:00:00 UTC 1970"),
    (r"\d{4}-\d\d-\d\d([T ])\d\d:\d\d:\d\d", r"1970-01-01\g<1>00:00:00"),
    (r"(00:00:00)\.\d+", r"\1.0"),
    (r'("(?:[cm]time|[cmp]?[zZ]xid|ephemeralOwner)": ?)[1-9]\d*', r"\g<1>1"),
]
NUMBER = r"(?<=0x)[0-9a-f]+|(?<!\w)(?!0x)-?\d+([.,]\d+)*([eE][-+]?\d+)?|\bNaN\b"


class Mode(Enum):
    """What is compared besides the exit code. The value is the character that introduces the command."""

    EXACT = "$"
    SHAPE = "~"
    NOTHING = "?"


@dataclass
class Step:
    mode: Mode
    command: str
    comments: list[str]
    result: list[str] = field(default_factory=list)


def read(file: Path) -> list[Step]:
    steps: list[Step] = []
    comments: list[str] = []
    for line in file.read_text("utf-8").removesuffix("\n").split("\n"):
        if line.startswith(INDENT):
            steps[-1].result.append(line.removeprefix(INDENT))
        elif line.startswith("> "):
            steps[-1].command += "\n" + line[2:]
        elif line[:1] in ("", "#"):
            comments.append(line)
        else:
            steps.append(Step(Mode(line[0]), line[2:], comments))
            comments = []
    return steps


def write(file: Path, steps: list[Step]) -> None:
    lines: list[str] = []
    for step in steps:
        lines += [*step.comments, f"{step.mode.value} {step.command}".replace("\n", "\n> ")]
        lines += [INDENT + line for line in step.result]
    file.write_text("\n".join(lines) + "\n", "utf-8")


def result_of(mode: Mode, exit_code: int, output: str) -> list[str]:
    """Returns the lines that a transcript keeps of one run. As in a shell, success is silent."""
    for pattern, replacement in VOLATILE:
        output = re.sub(pattern, replacement, output)
    lines = output.removesuffix("\n").split("\n") if output else []
    ending = [f"[exit {exit_code}]"] if exit_code else []
    if mode is Mode.NOTHING:
        return ending
    if mode is Mode.SHAPE:
        documents = lines if parse(output) is None else [output]
        return sorted({shape for text in documents for shape in shapes(text) if shape}) + ending
    if output and not output.endswith("\n"):
        lines.append("[no newline]")
    return [line or "[empty line]" for line in lines] + ending


def lost(mode: Mode, recorded: list[str], replayed: list[str]) -> list[str]:
    """Returns what held for the recorded result, and does not hold for the replayed one."""
    holding = set(facts(mode, replayed))
    if mode is Mode.SHAPE:
        holding |= {fact.rpartition(": ")[0] + ": any" for fact in holding}
    return [fact for fact in facts(mode, recorded) if fact not in holding]


def facts(mode: Mode, result: list[str]) -> Iterator[str]:
    lines = list(result)
    yield lines.pop().strip("[]") if lines and lines[-1].startswith("[exit ") else "exit 0"
    if mode is not Mode.EXACT:
        yield from lines
        return
    yield f"{len(lines)} lines"
    for number, line in enumerate(lines, 1):
        if (document := parse(line)) is None:
            yield f"line {number}: {line}"
            continue
        for path, value in walk(document):
            if isinstance(value, list):
                yield f"line {number}: {path} has {len(value)} items"
            elif not isinstance(value, dict):
                yield f"line {number}: {path} = {json.dumps(value, ensure_ascii=False)}"


def shapes(text: str) -> Iterator[str]:
    if (document := parse(text)) is None:
        yield re.sub(" +", " ", re.sub(NUMBER, "N", text)).strip()
        return
    types = {dict: "object", list: "array", str: "string", bool: "boolean", int: "number", float: "number"}
    for path, value in walk(document):
        yield f"{re.sub(NUMBER, 'N', path) or '.'}: {types.get(type(value), 'any')}"


def walk(value: object, path: str = "") -> Iterator[tuple[str, object]]:
    yield path, value
    if isinstance(value, dict):
        for key, item in value.items():
            yield from walk(item, f"{path}.{key}")
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from walk(item, f"{path}[{index}]")


def parse(text: str) -> object:
    """Returns the JSON object or array in the text, or None for any other text."""
    try:
        return json.loads(text) if text.startswith(("{", "[")) else None
    except json.JSONDecodeError:
        return None
