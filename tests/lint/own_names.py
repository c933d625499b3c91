#!/usr/bin/env python3
"""Names that a source file keeps to itself differ from those of its neighbours.

Sources of one line of units.txt are compiled together. A name in an anonymous namespace, or a static one, is then
seen by the next source, too. A second definition does not compile; a second overload may, and changes which one is called.
"""
import collections
import os
import re
import subprocess

from common import tree

TYPE = re.compile(r"(?:struct|class|enum class|enum) (\w+)[^;]*$")
ALIAS = re.compile(r"using (\w+) =")
OTHER = re.compile(r"(?:struct|class|enum|using|template|namespace|friend|extern|return|static_assert)\b")
VALUE_OR_FUNCTION = re.compile(r"[\w:<>,*&\s\[\]]*?[\s*&>](\w+)\s*(?:\(|\[|=|\{|;|$)")
MORE_VALUES = re.compile(r", (k[A-Z]\w*) =")


def own_names(text):
    """Each name with its line. Ours start in the first column: clang-format does not indent namespaces."""
    found, anonymous, lines = {}, False, text.split("\n")
    for number, line in enumerate(tree.blank(text).split("\n"), 1):
        if re.match(r"namespace\s*\{", line):
            anonymous = True
        elif line.startswith("}") and "// namespace" in lines[number - 1]:
            anonymous = False
        elif re.match(r"[A-Za-z_]", line) and (anonymous or re.match(r"static |constexpr |const |using \w+ =", line)):
            named = TYPE.match(line) or ALIAS.match(line) or (not OTHER.match(line) and VALUE_OR_FUNCTION.match(line))
            if named:
                found.setdefault(named.group(1), number)
            if "(" not in line.split("=")[0]:
                for name in MORE_VALUES.findall(line):
                    found.setdefault(name, number)
    return found


def main():
    units = collections.defaultdict(lambda: collections.defaultdict(list))
    for row in subprocess.check_output([os.path.join(tree.TREE, "deploy", "together"), "--list"], text=True).splitlines():
        path, unit = row.split()
        for name, line in own_names(tree.read(path)).items():
            units[unit][name].append(f"{path}:{line}")
    problems = [f"{' and '.join(places)}: each has a `{name}` of its own; share one, or give them names that say more"
                for names in units.values() for name, places in sorted(names.items()) if len(places) > 1]
    tree.finish("own_names", problems)


if __name__ == "__main__":
    main()
