#!/usr/bin/env python3
"""Usage: dependencies.py DIRECTORY. Writes DEPENDENCIES.md for the release that this clone has built.

A dependency whose metadata has no licence is an error."""
import json
import re
import sys
import tarfile
import zipfile
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

SOURCE = Path(__file__).resolve().parents[2]
NATIVE = SOURCE / "artifacts/portable/amd64/build/obj/Quoll.Cli"
Row = tuple[str, str, str | None]  # name, version, licence


def read_json(path: Path) -> Any:
    return json.loads(path.read_bytes())


def nuget_row(folder: Path) -> Row:
    [nuspec] = folder.glob("*.nuspec")
    facts = ElementTree.parse(nuspec).find("{*}metadata")
    stated = facts.find("{*}license")
    if stated is None:
        licence = facts.findtext("{*}licenseUrl")
    else:
        licence = stated.text if stated.get("type") == "expression" else f"the package's file {stated.text}"
    return facts.findtext("{*}id"), facts.findtext("{*}version"), licence


def linked_packages(cache: Path) -> list[Path]:
    """The folders of the packages whose assemblies the native compiler has read."""
    arguments = (NATIVE / "release_linux-x64/native/quoll.ilc.rsp").read_text()
    return sorted({cache / name for name in re.findall(rf"-r:{re.escape(str(cache))}/+([^/]+/[^/]+)/", arguments)})


def package_rows(cache: Path, libraries: Iterable[dict[str, Any]]) -> list[Row]:
    return [nuget_row(cache / library["path"]) for library in libraries if library["type"] == "package"]


def tool_rows(cache: Path, release: Path) -> list[Row]:
    [package] = release.glob("Quoll.Tool.*.nupkg")
    with zipfile.ZipFile(package) as files:
        [name] = [name for name in files.namelist() if name.endswith("/quoll.deps.json")]
        return package_rows(cache, json.loads(files.read(name))["libraries"].values())


def library_rows(cache: Path, release: Path) -> Iterator[Row]:
    """The packages that the libraries name, and all that those need."""
    for package in release.glob("*.nupkg"):
        with zipfile.ZipFile(package) as files:
            [name] = [name for name in files.namelist() if name.endswith(".nuspec")]
            named = [each.get("id") for each in ElementTree.parse(files.open(name)).iterfind(".//{*}dependency")]
        if named:
            project = Path(name).stem.replace(".Internal.", ".")
            assets = read_json(SOURCE / "artifacts/libraries/obj" / project / "project.assets.json")
            for target in assets["targets"].values():
                yield from package_rows(cache, (assets["libraries"][key] for key in closure(named, target)))


def closure(names: Iterable[str], target: dict[str, Any]) -> Iterator[str]:
    unseen = {key.split("/")[0].lower(): key for key in target}
    waiting = list(names)
    while waiting:
        if key := unseen.pop(waiting.pop().lower(), None):
            waiting += target[key].get("dependencies", {})
            yield key


def console_rows() -> Iterator[Row]:
    for path, package in read_json(SOURCE / "src/Quoll.Console/package-lock.json")["packages"].items():
        if path and not package.get("dev"):
            yield path.rpartition("node_modules/")[2], package["version"], package.get("license")


def image_rows(release: Path) -> Iterator[Row]:
    [archive] = release.glob("*-amd64.oci.tar")
    with tarfile.open(archive) as image:
        layer = json.load(image.extractfile("./manifest.json"))[0]["Layers"][0]
        with tarfile.open(fileobj=image.extractfile(f"./{layer}")) as base:
            for entry in base.extractfile("./var/lib/dpkg/status").read().decode().strip().split("\n\n"):
                fields = dict(re.findall(r"^(Package|Version): (.*)", entry, re.M))
                yield fields["Package"], fields["Version"], debian_licences(base, fields["Package"])


def debian_licences(base: tarfile.TarFile, package: str) -> str:
    folder = base.getmember(f"./usr/share/doc/{package}")
    if folder.issym():
        return debian_licences(base, Path(folder.linkname).name)
    path = f"/usr/share/doc/{package}/copyright"
    text = base.extractfile(f".{path}").read().decode(errors="replace")
    paragraphs = [each for each in re.split(r"\n\s*\n", text) if re.search("^Files:", each, re.M)]
    names = [name for each in paragraphs for name in re.findall(r"^License: *(\S.*?) *$", each, re.M)]
    return "; ".join(dict.fromkeys(names)) or f"the image's file {path}"


def table(title: str, remark: str, rows: Iterable[Row]) -> str:
    lines = []
    for name, version, licence in set(rows):
        if not licence:
            sys.exit(f"dependencies.py: {name} {version} states no licence")
        lines.append(f"| {name} | {version} | {licence} |\n")
    if not lines:
        sys.exit(f"dependencies.py: found nothing for the table '{title}'")
    return f"\n## {title}\n\n{remark}\n\n| name | version | licence |\n|---|---|---|\n" + "".join(sorted(lines))


def main(release: Path) -> None:
    cache = Path(read_json(NATIVE / "project.assets.json")["project"]["restore"]["packagesPath"])
    linked = linked_packages(cache)
    tables = [
        table("The native program", "These are linked in, also in the Debian package and the image. The program for "
              "arm64 has their variants for that processor. NOTICES.txt has the notices that they bring.",
              map(nuget_row, linked)),
        table("The .NET tool", "It contains these, and runs on the machine's .NET.", tool_rows(cache, release)),
        table("The console", "The program and the tool contain these npm packages.", console_rows()),
        table("The libraries", "They contain none of these. NuGet fetches those that a library needs; most belong to "
              "the integrations.", library_rows(cache, release)),
        table("The image", "It contains these Debian packages. The licences are those of all their source files, and "
              "the texts are in /usr/share/doc.", image_rows(release)),
    ]
    (release / "DEPENDENCIES.md").write_text("# Dependencies and their licences\n" + "".join(tables), "utf-8")


if len(sys.argv) != 2:
    sys.exit(__doc__)
main(Path(sys.argv[1]))
