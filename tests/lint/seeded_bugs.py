#!/usr/bin/env python3
"""Every seeded bug has a test: a line in tests/bugs/table.txt, or a scenario that enables the bug itself."""
import re

from common import tree

TABLE = "tests/bugs/table.txt"


def main():
    listed = set(re.findall(r"^([\w-]+) +\w", tree.read(TABLE), re.MULTILINE))
    bugs, in_scenarios = {}, set()
    for path in tree.sources():
        code = re.sub(r"//.*", "", tree.read(path))
        bugs |= dict.fromkeys(re.findall(r'SEEDED_BUG\(\s*"([^"]+)"', code), path)
        if path.startswith("tests/") and "seeded_bug = " in code:
            in_scenarios.update(re.findall(r'"([\w-]+)"', code))
    untested = [f"{path}: no test catches the seeded bug {bug}; add one to {TABLE}"
                for bug, path in bugs.items() if bug not in listed | in_scenarios]
    tree.finish("seeded_bugs", untested + [f"{TABLE}: there is no seeded bug {bug}" for bug in sorted(listed - set(bugs))])


if __name__ == "__main__":
    main()
