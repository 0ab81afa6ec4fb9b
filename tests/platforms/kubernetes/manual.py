"""The blocks of commands and values in the manual's pages about Kubernetes."""
import re
import textwrap
from pathlib import Path

PAGES = Path(__file__).resolve().parents[3] / "docs/operate"


class Manual:
    def __init__(self) -> None:
        text = "".join(page.read_text() for page in PAGES.glob("kubernetes*.md"))
        blocks = re.findall(r"(?ms)^ *```(?:sh|yaml|text)\n(.*?)^ *```$", text)
        self._blocks = [textwrap.dedent(block) for block in blocks]
        self.unused = set(self._blocks)

    def block(self, part: str) -> str:
        """Returns the one block that contains this text."""
        found = [block for block in self._blocks if part in block]
        assert len(found) == 1, f"{len(found)} blocks of the manual contain '{part}'"
        self.unused.discard(found[0])
        return found[0]
