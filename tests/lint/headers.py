#!/usr/bin/env python3
"""All headers of the product compile together.

Otherwise two of them could define the same name. That would compile, but the linker would give both the same definition.
"""
import os
import re
import subprocess

from common import tree
from common.compiling import COMPILE, generate_messages


def main():
    os.chdir(tree.TREE)
    generate_messages()
    source = "".join(f'#include "{path}"\n' for path in tree.sources() if path.endswith(".h") and not path.startswith("tests/"))
    done = subprocess.run(["g++", "-fsyntax-only", *COMPILE, "-"], input=source, capture_output=True, text=True, check=False)
    errors = "\n".join(re.findall(r"^.*(?:error|note): .*", done.stderr, re.MULTILINE)[:20])
    tree.finish("headers", [f"{errors}\n  if two headers define one name, rename one of them"] if done.returncode else [])


if __name__ == "__main__":
    main()
