"""Usage: output.py SHOWN PRINTED. Describes the difference if a page shows other output than its commands printed."""
import re
import sys
from pathlib import Path

ERASED = re.compile(r"[^\n]*\r\x1b\[K")
COLOUR = re.compile(r"\x1b(\[[0-9;?]*[A-Za-z]|[=>])")
VARYING = re.compile(r"0x[0-9a-f]+|(?<=log\.)[0-9a-f]+\b|(?<=snapshot\.)[0-9a-f]+\b|\d+([.,]\d+)*( ?[kKMGT]B\b)?")
ROLE = re.compile(r"\b(leader|follower)\b")


def stable(text: str) -> str:
    """Removes what differs from run to run: numbers, sizes, spacing, and which server leads."""
    return " ".join(ROLE.sub("ROLE", VARYING.sub("#", COLOUR.sub("", text))).split())


def main(shown: Path, printed: Path) -> None:
    pattern = ".*".join(re.escape(stable(part)) for part in shown.read_text().split("..."))
    # Read as bytes, which keeps the carriage returns of progress lines that a terminal erases.
    visible = ERASED.sub("", printed.read_bytes().decode())
    if not re.fullmatch(pattern, stable(visible)):
        print(f"{shown.name} shows:\n{shown.read_text()}but the commands printed:\n{visible}")


main(Path(sys.argv[1]), Path(sys.argv[2]))
