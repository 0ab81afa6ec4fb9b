"""Usage: output.py SHOWN PRINTED. Describes the difference if a page shows other output than its commands printed."""
import re
import sys
from pathlib import Path

COLOUR = re.compile(r"\x1b(\[[0-9;?]*[A-Za-z]|[=>])")
VARYING = re.compile(r"0x[0-9a-f]+|(?<=log\.)[0-9a-f]+\b|(?<=snapshot\.)[0-9a-f]+\b|\d+([.,]\d+)*( ?[kKMGT]B\b)?")
ROLE = re.compile(r"\b(leader|follower)\b")


def stable(text: str) -> str:
    """Removes what differs from run to run: numbers, sizes, spacing, and which server leads."""
    return " ".join(ROLE.sub("ROLE", VARYING.sub("#", COLOUR.sub("", text))).split())


def main(shown: Path, printed: Path) -> None:
    pattern = ".*".join(re.escape(stable(part)) for part in shown.read_text().split("..."))
    if not re.fullmatch(pattern, stable(printed.read_text())):
        print(f"{shown.name} shows:\n{shown.read_text()}but the commands printed:\n{printed.read_text()}")


main(Path(sys.argv[1]), Path(sys.argv[2]))
