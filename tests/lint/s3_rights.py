#!/usr/bin/env python3
"""The tables in docs/reference/permissions.md say what the gateway's table of rights says, and that has every operation.

  tests/lint/s3_rights.py            names what is wrong
  tests/lint/s3_rights.py --write    writes the tables
"""
import os
import re
import sys

from s3_operations import ROOT, routes, settings

PAGE = "docs/reference/permissions.md"
SOURCE = "s3gw/access/rights.cpp"
BEGIN = "## Operations\n"
# How the page tells what asks for a right; {} is the header or element.
WORDS = {
    "kAlways": "",
    "kSigned": "signed requests only",
    "kHeader": "`{}`",
    "kTags": "`{}`",
    "kSwitch": "`{}: true`",
    "kNotPrivate": "`{}` other than `private`",
    "kETag": "`{}` with an ETag",
    "kElement": "`{}`",
    "kSource": "on the source",
    "kSourceTags": "on a source with tags, unless they are replaced",
    "kEffect": "`{}: true` (ignored without this action)",
    "kShown": "`{}` in the response",
}


def read(path):
    with open(os.path.join(ROOT, path), encoding="utf-8") as file:
        return file.read()


def rows():
    """(operation, action, what asks for it, name)"""
    found = re.findall(r'\{"([^"]+)",\s*s3\("(\w+)"\)(?:,\s*(k\w+))?(?:,\s*"([^"]+)")?\}', read(SOURCE))
    return [(operation, action, asks or "kAlways", name) for operation, action, asks, name in found]


def table(head, lines):
    return "\n".join(["| " + " | ".join(line) + " |" for line in [head, ["---"] * len(head), *lines]]).replace(" --- ", "---") + "\n"


def operations(all_rows):
    """Operations that need the same share a line; those that need the action of their own name alone have none."""
    by_right, always = {}, {}
    for operation, action, asks, _ in all_rows:
        always.setdefault(operation, []).append(action if asks == "kAlways" else "")
    for operation, action, asks, name in all_rows:
        alone = asks == "kAlways" and [one for one in always[operation] if one] == [operation]
        if "?" not in operation and not alone:
            by_right.setdefault((action, WORDS[asks].format(name)), []).append(operation)
    lines = {}
    for (action, when), names in by_right.items():
        lines.setdefault((", ".join(names), action), []).append(when)
    return [[names, ", ".join(filter(None, whens)), f"`s3:{action}`"] for (names, action), whens in lines.items()]


def of_settings(all_rows):
    found = {}
    for operation, action, _, _ in all_rows:
        if "?" in operation:
            method, name = operation.split(" ")
            found.setdefault(name, {})[method] = f"`s3:{action}`"
    return [[f"`{name}`", *(actions.get(method, "") for method in ("GET", "PUT", "DELETE"))] for name, actions in found.items()]


def tables():
    return (BEGIN + "\n" + table(["operation", "condition", "action"], operations(rows())) +
            "\n## Bucket settings\n\n" + table(["setting", "GET", "PUT", "DELETE"], of_settings(rows())))


def problems():
    names = [row[0] for row in rows()]
    wanted = {f"GET {name}" if name[0] == "?" else name for name in [*routes(), *settings()]}
    wanted |= {"CopyObject", "UploadPartCopy", "WebsiteGet"}  # a header or a host makes these of others
    yield from (f"{SOURCE} lacks {name}" for name in sorted(wanted - set(names)))
    for name in sorted(set(names) - wanted):
        if "?" + name.partition("?")[2] not in settings():
            yield f"{SOURCE} has {name}, which the gateway does not know"
    runs = [name for at, name in enumerate(names) if at == 0 or names[at - 1] != name]
    yield from (f"{SOURCE}: the rows of {name} do not stand together" for name in sorted({one for one in runs if runs.count(one) > 1}))
    if not read(PAGE).endswith(tables()):
        yield f"{PAGE} differs from {SOURCE}: tests/lint/s3_rights.py --write"


def main():
    if sys.argv[1:] == ["--write"]:
        text = read(PAGE).partition(BEGIN)[0] + tables()
        with open(os.path.join(ROOT, PAGE), "w", encoding="utf-8") as file:
            file.write(text)
    wrong = list(problems())
    for line in wrong:
        print(line)
    print(f"lint s3 rights: {len(wrong)} problem(s)" if wrong else "lint s3 rights: ok")
    return bool(wrong)


if __name__ == "__main__":
    sys.exit(main())
