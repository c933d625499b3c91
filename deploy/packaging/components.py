"""Finds the distribution's packages that a build contains, and describes them as licence texts and as an SBOM."""
import collections
import json
import os
import platform
import re
import subprocess
from pathlib import Path
from typing import NamedTuple
from urllib.parse import quote


class Component(NamedTuple):
    name: str
    architecture: str
    version: str
    source: str
    source_version: str


def output(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True, env=os.environ | {"LC_ALL": "C"})


def compiled_files(build: Path, libraries: Path) -> set[Path]:
    """The system's headers, scripts and static libraries that went into node/covey."""
    commands = output("ninja", "-C", build, "-t", "commands", "node/covey")
    targets = [*re.findall(r" -o (\S+\.o) ", commands), "console/embedded.cpp"]
    read = re.findall(r"^ +(/usr/.+)", output("ninja", "-C", build, "-t", "deps", *targets), re.MULTILINE)
    # Only this tool expands the response file of a long command.
    link = next(step["command"] for step in json.loads(output("ninja", "-C", build, "-t", "compdb", "-x")) if step["output"] == "node/covey")
    linked = re.findall(r" (?:-l:|(?=/))(\S+\.a)\b", link)
    return {libraries / name for name in {*read, *linked}}


def owners(files: set[Path]) -> list[Component]:
    """The archives that static-libraries compiles have no owner; their headers identify the package."""
    # dpkg lists some files of /usr/lib under /lib.
    paths = {form for file in files for form in (str(file.resolve()), str(file.resolve()).removeprefix("/usr"))}
    packages = [listing.stem for listing in Path("/var/lib/dpkg/info").glob("*.list")
                if paths.intersection(listing.read_text(errors="replace").splitlines())]
    fields = "${Package} ${Architecture} ${Version} ${source:Package} ${source:Version}\n"
    return sorted(Component(*line.split()) for line in output("dpkg-query", "--show", "--showformat", fields, *packages).splitlines())


def licences(components: list[Component]) -> str:
    headings = collections.defaultdict(list)
    for one in components:
        text = Path("/usr/share/doc", one.name, "copyright").read_text(errors="replace")
        headings[text].append(f"{one.name} (source: {one.source}={one.source_version})")
    for common in sorted(Path("/usr/share/common-licenses").iterdir()):
        headings[common.read_text()].append(str(common))
    system = platform.freedesktop_os_release()["PRETTY_NAME"]
    return (f"Covey contains parts of these packages of {system}.\n`apt-get source NAME=VERSION` downloads their source code.\n"
            + "".join(f"\n======== {', '.join(names)}\n\n{text}" for text, names in headings.items()))


def sbom(components: list[Component], version: str) -> str:
    """CycloneDX 1.5. Vulnerability scanners match Debian's advisories by the source package, in `upstream`."""
    system = platform.freedesktop_os_release()
    distribution = f"{system['ID']}-{system.get('VERSION_ID', 'unstable')}"
    libraries = [{"type": "library", "name": one.name, "version": one.version,
                  "purl": f"pkg:deb/{system['ID']}/{quote(one.name)}@{quote(one.version)}?arch={one.architecture}"
                          f"&distro={distribution}&upstream={quote(f'{one.source}@{one.source_version}')}"} for one in components]
    covey = {"type": "application", "name": "covey", "version": version, "licenses": [{"license": {"id": "Apache-2.0"}}]}
    return json.dumps({"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1, "metadata": {"component": covey},
                       "components": libraries}, indent=2) + "\n"
