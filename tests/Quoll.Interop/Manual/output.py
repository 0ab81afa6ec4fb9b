"""Usage: output.py SHOWN PRINTED. Describes the difference if a page shows other output than its commands printed."""
import difflib
import re
import sys
from pathlib import Path

ERASED = re.compile(r"[^\n]*\r\x1b\[K")
COLOUR = re.compile(r"\x1b(\[[0-9;?]*[A-Za-z]|[=>])")

# What differs from run to run, by its kind. All other numbers must be the same as on the page.
VARYING = {
    "time": [
        r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(\.\d+)?",
        r"(?<=aside\.)\d{8}-\d{6}-\d{3}",
        r"(?<=  )\d+ (s|min)(?=\s*$)",  # the age of a lock
    ],
    "id": [
        r"0x[0-9a-f]+",
        r"((?<=log\.)|(?<=snapshot\.))[0-9a-f]+\b",
        r"(?<=process )\d+",
        r"(?<=:)\d+(?= +0x)",  # the process that holds a lock
        r"((?<=token )|(?<=-lock-))\d+",
        r"(?<=/server-)\d+",  # the server of a trial ensemble whose files a command reads
    ],
    "size": [
        r"\d[\d.,]* ?[kKMGT]B\b",
        r"\d[\d,]* bytes(?!:)",  # but not the length of a value, as in "5 bytes: first"
        r"(?<=_bytes )\d+",
        r"[1-9]\d*(?= (later transactions|transactions after|digests compared))",  # each session lengthens the log
    ],
    "version": [r"(?<=quoll-)\d+\.\d+\.\d+"],
    "load": [r"\d+\.\dms +\d+"],  # the latency and the connections in quoll status
    "role": [r"\b(leader|follower)\b"],
}
ANY_VARYING = re.compile("|".join(f"(?P<{kind}>{'|'.join(forms)})" for kind, forms in VARYING.items()), re.MULTILINE)

# What "..." on a page stands for: any text, but not a part of a number.
NOT_IN_A_NUMBER = r"(?!(?<=\d)\d)"
OMITTED = f"{NOT_IN_A_NUMBER}.*{NOT_IN_A_NUMBER}"


def stable_lines(text: str) -> list[str]:
    """Replaces what varies by the name of its kind, and removes the spacing."""
    masked = ANY_VARYING.sub(lambda match: f"<{match.lastgroup}>", text)
    return [" ".join(line.split()) for line in masked.splitlines() if line.strip()]


def main(shown: Path, printed: Path) -> None:
    # Read as bytes, which keeps the carriage returns of progress lines that a terminal erases.
    visible = COLOUR.sub("", ERASED.sub("", printed.read_bytes().decode()))
    expected, actual = stable_lines(shown.read_text()), stable_lines(visible)
    pattern = OMITTED.join(re.escape(part.strip()) for part in " ".join(expected).split("..."))
    if re.fullmatch(pattern, " ".join(actual)):
        return
    print(f"The block at {shown.name} shows:\n{shown.read_text()}\nbut its commands printed:\n{visible}")
    print(*difflib.unified_diff(expected, actual, "shown", "printed", lineterm=""), "", sep="\n")


main(Path(sys.argv[1]), Path(sys.argv[2]))
