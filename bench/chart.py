#!/usr/bin/python3
"""Draws the README's chart from the tables in docs/internals/benchmarks.md. Needs Debian's python3-matplotlib."""

# Debian's Matplotlib has no type hints, and the linters do not install it.
# mypy: disable-error-code="import"
import re
import sys
from dataclasses import dataclass
from pathlib import Path

import matplotlib
from matplotlib.axes import Axes
from matplotlib.figure import Figure

DOCS = Path(__file__).resolve().parent.parent / "docs"
PAGE = DOCS / "internals/benchmarks.md"
CHART = DOCS / "pictures/benchmarks.svg"

# The background is transparent, so each colour must be readable on a light and on a dark page.
TEXT, QUOLL, APACHE = "#767d86", "#e07b1f", "#4f8fcf"
BAR_HEIGHT = 0.3


@dataclass(frozen=True)
class Measurement:
    median: float
    lowest: float
    highest: float


@dataclass(frozen=True)
class Comparison:
    label: str
    quoll: Measurement
    apache: Measurement


def parse(text: str) -> Measurement:
    """Reads a figure such as "2.4" or "2.4 (2.1 to 2.5)"."""
    match = re.fullmatch(r"([\d.]+)(?: \(([\d.]+) to ([\d.]+)\))?", text)
    if match is None:
        sys.exit(f"{PAGE}: '{text}' is not a figure with a range")
    return Measurement(*map(float, match.groups(default=match[1])))


def cell(table: str, row: str, column: str) -> str:
    """Returns a cell of the table between the markers of that name. A row's name ends at its first comma."""
    match = re.search(f"<!-- {table} -->(.*)<!-- end of {table} -->", PAGE.read_text(encoding="utf-8"), re.DOTALL)
    lines = match[1].splitlines() if match else []
    rows = [line.strip("| ").split(" | ") for line in lines if line.startswith("| ")]
    for cells in rows[1:]:
        if cells[0].partition(",")[0] == row and column in rows[0]:
            return cells[rows[0].index(column)]
    sys.exit(f"{PAGE}: the table '{table}' has no row '{row}' with a column '{column}'")


def throughput(label: str, table: str, load: str) -> Comparison:
    return Comparison(label, parse(cell(table, load, "Quoll to Apache")), Measurement(1, 1, 1))


def failover(fault: str) -> Comparison:
    apache, quoll = cell("disturbance", fault, "their longest write, ms").split(" / ")
    return Comparison(fault, parse(quoll), parse(apache))


def memory(label: str) -> Comparison:
    quoll, apache = (parse(cell("znodes", server, "resident after the load, MB")) for server in ("Quoll", "Apache"))
    return Comparison(label, quoll, apache)


def draw_bar(axes: Axes, position: float, value: Measurement, colour: str, template: str) -> None:
    axes.barh(position, value.median, height=BAR_HEIGHT, color=colour)
    if value.lowest < value.highest:
        axes.plot([value.lowest, value.highest], [position, position], "|-", color=TEXT, linewidth=1, markersize=5)
    label = template.format(value.median)
    axes.annotate(label, (value.highest, position), xytext=(4, 0), textcoords="offset points", va="center_baseline")


def draw_panel(axes: Axes, title: str, template: str, comparisons: list[Comparison]) -> None:
    for position, comparison in enumerate(comparisons):
        draw_bar(axes, position - 0.6 * BAR_HEIGHT, comparison.quoll, QUOLL, template)
        draw_bar(axes, position + 0.6 * BAR_HEIGHT, comparison.apache, APACHE, template)
    axes.set_title(title, loc="left", fontsize="medium", fontweight="bold")
    axes.set_yticks(range(len(comparisons)), [comparison.label for comparison in comparisons])
    axes.set_ylim(len(comparisons) - 0.5, -0.5)
    axes.margins(x=0.3)
    axes.set_xticks([])
    axes.tick_params(length=0, labelcolor=TEXT)
    axes.set_frame_on(False)


def main() -> None:
    # With a fixed salt and no date, the same tables give the same file.
    matplotlib.rcParams.update({"text.color": TEXT, "font.size": 10, "svg.hashsalt": "quoll"})
    figure = Figure(figsize=(9, 4), layout="constrained")
    panels = figure.subplot_mosaic([["throughput", "failover"], ["throughput", "memory"]], height_ratios=[2, 1])
    rates = [
        throughput(label + suffix, table, load)
        for suffix, table in (("", "applications-three"), (", TLS", "applications-secure"))
        for label, load in (("reads", "get"), ("writes", "set"), ("locks", "lock"))
    ]
    faults = [failover("leader killed"), failover("leader frozen")]
    draw_panel(panels["throughput"], "Throughput of three servers\n(higher is better)", "{:.1f} ×", rates)
    draw_panel(panels["failover"], "Slowest write on a surviving server\n(lower is better)", "{:,.0f} ms", faults)
    draw_panel(panels["memory"], "Resident memory\n(lower is better)", "{:.0f} MB", [memory("a million\nznodes")])
    keys = [*panels["throughput"].patches[:2], *panels["throughput"].lines[:1]]
    names = ["Quoll", "Apache ZooKeeper", "range of the separate starts"]
    figure.legend(keys, names, loc="upper center", bbox_to_anchor=(0.5, 0), ncols=3, frameon=False)
    figure.savefig(CHART, transparent=True, bbox_inches="tight", metadata={"Date": None, "Creator": None})


if __name__ == "__main__":
    main()
