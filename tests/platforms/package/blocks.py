"""Usage: blocks.py FOLDER PAGE... Saves each code block of the pages where the manual's steps.sh looks for it."""
import re
import sys
from pathlib import Path
from textwrap import dedent

BLOCK = re.compile(r"(?ms)^ *```(?P<language>\w*)\n(?P<text>.*?)^ *```$(\n\n *```output\n(?P<output>.*?)^ *```$)?")


def save_blocks(folder: Path, page: Path) -> None:
    text = page.read_text()
    for block in BLOCK.finditer(text):
        line = text.count("\n", 0, block.start()) + 1
        name = f"{page.name}:{line}"
        (folder / ("waiting" if block["language"] == "sh" else "samples") / name).write_text(dedent(block["text"]))
        if block["output"]:
            (folder / "shown" / name).write_text(block["output"])


for argument in sys.argv[2:]:
    save_blocks(Path(sys.argv[1]), Path(argument))
