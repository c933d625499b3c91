#!/usr/bin/env python3
"""What pages and comments point at must exist: links, headings, paths, files and names in them. Nothing points out of the tree."""
import fnmatch
import os
import re

from common import tree

TOPS = (*tree.OURS, "docs", "deploy", "subprojects")
LINK = re.compile(r"\]\(([^)\s]+)\)")
# A path from the root of the tree, also with {h,cpp} or a star.
PATH = re.compile(r"(?<![\w./~-])(?:%s)/[\w./{},*-]*[\w}*/]" % "|".join(TOPS))
# These folders have everyday names, as have the buckets and keys of examples, and the folder of a node's logs: logs/1, logs/audit.log.
OBJECT_KEY = re.compile(r"(?:report|config|cluster|box|logs|admin|console)/[\w*-]+(?:/|\.log)?")
FILE = re.compile(r"(?<![\w./*-])[\w-]+\.(?:h|cpp|md|py|proto|pml)(?![\w/(-])")
# `store/objects/tables/tables.cpp`: `HeadTable::apply` says that the file holds the name.
NAMED = re.compile(r"`([\w./-]+/[\w.-]+)`: `([\w:]+)`")
# TARGET, NAME: the reader puts something there.
PLACEHOLDER = re.compile(r"(?<![A-Za-z])(?!README|LICENSE|CONTRIBUTING)[A-Z]{2,}(?![a-z])")
COMMENT = re.compile(r"//[^\n]*|/\*.*?\*/", re.DOTALL)


def braces(path):
    """a.{h,cpp} -> a.h, a.cpp"""
    found = re.search(r"\{([^{}]*)\}", path)
    if not found:
        return [path]
    return [p for part in found.group(1).split(",") for p in braces(path[:found.start()] + part + path[found.end():])]


class Tree:
    def __init__(self):
        self.files = tree.files()
        self.names = {os.path.basename(path) for path in self.files}
        self.known = set(self.files)
        for path in self.files:
            while path := os.path.dirname(path):
                self.known.add(path)

    def has(self, path):
        path = path.rstrip("/.")
        if "*" in path:
            return bool(fnmatch.filter(self.files, path))
        folder, name = os.path.split(path)
        if "." not in name and folder + "/meson.build" in self.known:
            if f"'{name}'" in tree.read(folder + "/meson.build"):  # a program that is built there
                return True
        # node/storage means node/storage.h and its .cpp.
        return path in self.known or path + ".h" in self.known or path + ".cpp" in self.known


def anchors(text):
    """The names that GitHub gives to the headings of a page."""
    heads = re.findall(r"^#+ +(.*)$", text, re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", head.lower()).replace(" ", "-") for head in heads}


def links(path, text, known):
    for found in LINK.finditer(text):
        target, _, anchor = found.group(1).partition("#")
        if re.match(r"[a-z]+:", target):
            continue
        file = os.path.normpath(os.path.join(os.path.dirname(path), target)) if target else path
        if file.startswith(".."):
            yield found.start(), f"links out of the tree: {found.group(1)}"
        elif file not in known.known:
            yield found.start(), f"links to {found.group(1)}, which does not exist"
        elif anchor and file.endswith(".md") and anchor not in anchors(tree.read(file)):
            yield found.start(), f"links to {found.group(1)}: that page has no such heading"


def names(text, known):
    for found in re.finditer(r"(?:\.\./)*\bshared/\w[\w.-]*", text):
        yield found.start(), f"cites {found.group()}, which is not in the tree: give the fact in place"
    text = PLACEHOLDER.sub(lambda m: "*" * len(m.group()), text)
    for found in PATH.finditer(text):
        for path in braces(found.group()):
            if not known.has(path) and not OBJECT_KEY.fullmatch(path):
                yield found.start(), f"names {path}, which does not exist"
    for found in FILE.finditer(text):
        if found.group() not in known.names:
            yield found.start(), f"names {found.group()}, and there is no file of that name"


def symbols(path, text, known):
    if path == "docs/internals/where.md":
        for row in re.finditer(r"^\|(?!---|.*\| look at \||.*\| start at \|).*$", text, re.MULTILINE):
            if not NAMED.search(row.group()):
                yield row.start(), "this row does not say where: `FILE`: `NAME`"
    for found in NAMED.finditer(text):
        file, name = found.groups()
        if file in known.known and not re.search(rf"\b{re.escape(name)}\b", tree.read(file)):
            yield found.start(), f"{name} is not in {file} any more: name what answers the question now"


def unlisted(known):
    index = tree.read("docs/README.md")
    for path in known.files:
        if re.fullmatch(r"docs/\w+/[\w-]+\.md", path) and f"]({path.removeprefix('docs/')})" not in index:
            yield f"{path}: the index docs/README.md does not link to it"


def main():
    known = Tree()
    problems = list(unlisted(known))

    def add(path, text, found):
        problems.extend(f"{path}:{text.count(chr(10), 0, at) + 1}: {what}" for at, what in found)

    for path in known.files:
        if path.endswith(".md") and not path.startswith("subprojects/"):
            text = tree.read(path)
            add(path, text, links(path, text, known))
            add(path, text, symbols(path, text, known))
            add(path, text, names(LINK.sub(lambda m: "]" + " " * (len(m.group()) - 1), text), known))
    for path in tree.sources():
        text = tree.read(path)
        # Everything but the comments is emptied; lines stay where they are.
        comments, end = [], 0
        for found in COMMENT.finditer(text):
            comments += ["\n" * text.count("\n", end, found.start()), found.group()]
            end = found.end()
        comments = "".join(comments)
        add(path, comments, names(comments, known))
    tree.finish("docs", problems)


if __name__ == "__main__":
    main()
