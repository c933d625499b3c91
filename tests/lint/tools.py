#!/usr/bin/env python3
"""The usual linters, on every file that is not exempt: clang-format, ruff, shellcheck, Biome, and mypy for Python outside tests/.

`tests/lint/tools.py --shrink` drops the files from exempt.txt that pass now, or are gone. clang-tidy, which takes longer, has
a program of its own beside this one.
"""
import argparse
import os
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from common import exempt, tree

VENV = os.path.join(tree.TREE, "build", "lint", "venv")
REQUIREMENTS = os.path.join(tree.TREE, "tests", "lint", "requirements.txt")
CACHE = os.path.join(tree.TREE, "build", "lint")
BIOME_VERSION = "2.6.13"
BIOME_DIR = os.path.join(CACHE, f"biome-{BIOME_VERSION}")
# All print problems like a compiler does; Biome puts a sign before them.
PROBLEM = re.compile(r"^(?:[!×] )?(?P<path>[^:\n]+):(?P<line>\d+):(?:\d+:)? *(?P<text>.*)$", re.MULTILINE)


class Linter:
    def __init__(self, name, command, mend):
        self.name = name
        self.command = command
        self.mend = mend  # what to run or do

    def problems(self, paths):
        """{path: [problem]} of the files that fail."""
        found = {}
        # Shares of equal kind for each core; mypy wants to see all files at once.
        shares = 1 if self.name == "mypy" else os.cpu_count() or 1
        with ThreadPoolExecutor(shares) as pool:
            for part in pool.map(self._run, [paths[i::shares] for i in range(shares)]):
                found.update(part)
        return found

    def _run(self, paths):
        if not paths:
            return {}
        try:
            done = subprocess.run([*self.command, *paths], cwd=tree.TREE, capture_output=True, text=True, check=False)
        except FileNotFoundError:
            sys.exit(f"lint: {self.command[0]} is missing: deploy/install-deps --test")
        if done.returncode == 0:
            return {}
        found = {}
        for problem in PROBLEM.finditer(done.stdout + done.stderr):
            if problem["path"] in paths:
                found.setdefault(problem["path"], []).append(f"{problem['path']}:{problem['line']}: {problem['text']}")
        if not found:
            sys.exit(f"lint: {self.name} ended with status {done.returncode}:\n{done.stdout}{done.stderr}")
        return found


CLANG_FORMAT = Linter("clang-format", [f"{VENV}/bin/clang-format", "--dry-run", "--Werror", "--ferror-limit=1"], "deploy/format {}")
RUFF = Linter("ruff", [f"{VENV}/bin/ruff", "check", "--quiet", "--output-format=concise", f"--cache-dir={CACHE}/ruff"],
              "deploy/format {}; what is left has to be changed by hand")
SHELLCHECK = Linter("shellcheck", ["shellcheck", "--format=gcc"], "https://www.shellcheck.net/wiki/SCnnnn explains each")
BIOME = Linter("biome", [f"{BIOME_DIR}/node_modules/.bin/biome", "lint", "--error-on-warnings", "--diagnostic-level=warn",
                         "--max-diagnostics=none", "--reporter=concise", "--colors=off"],
               "https://biomejs.dev/linter/ explains each")
MYPY = Linter("mypy", [f"{VENV}/bin/mypy", "--disallow-untyped-defs", "--disallow-incomplete-defs", "--warn-unused-ignores",
                       "--ignore-missing-imports", "--follow-imports=silent", "--scripts-are-modules",
                       "--no-error-summary", f"--cache-dir={CACHE}/mypy"],
              "give each function of {} its types")


def must_run(command):
    if subprocess.run(command, check=False).returncode != 0:
        sys.exit(f"lint: this failed: {' '.join(command)}")


def install():
    """Biome; clang-format, ruff and mypy, in the versions of requirements.txt."""
    if not os.path.exists(BIOME.command[0]):
        if not shutil.which("npm"):
            sys.exit("lint: npm is missing: deploy/install-deps --test")
        must_run(["npm", "install", "--silent", "--no-audit", "--no-fund", "--ignore-scripts", "--prefix", BIOME_DIR,
                  f"@biomejs/biome@{BIOME_VERSION}"])
    ready = os.path.join(VENV, "ready")
    wanted = tree.read(os.path.relpath(REQUIREMENTS, tree.TREE))
    if os.path.exists(ready):
        with open(ready, encoding="utf-8") as f:
            if f.read() == wanted:
                return
    must_run([sys.executable, "-m", "venv", VENV])
    must_run([f"{VENV}/bin/pip", "install", "--quiet", "--disable-pip-version-check", "-r", REQUIREMENTS])
    with open(ready, "w", encoding="utf-8") as f:
        f.write(wanted)


def language(path):
    """cpp, python, javascript, shell or None: by the name, else by the first line."""
    if path.endswith(tree.CODE):
        return "cpp"
    if path.endswith(".py"):
        return "python"
    if path.endswith(".js"):
        return "javascript"
    with open(os.path.join(tree.TREE, path), "rb") as f:
        first = f.readline(100)
    if not first.startswith(b"#!"):
        return None
    if b"python" in first:
        return "python"
    return "shell" if re.search(rb"[/ ](ba|da)?sh\b", first) else None


def main():
    options = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    options.add_argument("--shrink", action="store_true", help="drop files from exempt.txt that pass now")
    shrink = options.parse_args().shrink
    install()
    languages = {path: language(path) for path in tree.files()}
    python = [path for path in languages if languages[path] == "python"]
    problems = []
    for linter, paths in [(CLANG_FORMAT, [path for path in languages if languages[path] == "cpp"]),
                          (RUFF, python),
                          (SHELLCHECK, [path for path in languages if languages[path] == "shell"]),
                          (BIOME, [path for path in languages if languages[path] == "javascript"]),
                          (MYPY, [path for path in python if not path.startswith("tests/")])]:
        left_alone = exempt.listed(linter.name)
        if shrink:
            failing = linter.problems(sorted(left_alone))
            exempt.remove(linter.name, left_alone - set(failing))
            continue
        checked = [path for path in paths if path not in left_alone]
        found = linter.problems(checked)
        moved = {path for path in found if exempt.is_moved(path)}
        for path in sorted(set(found) - moved):
            problems += found[path]
            problems[-1] += f"\n  {linter.name}: {linter.mend.format(path)}"
        print(f"lint {linter.name}: {len(checked) - len(found)} files pass, "
              f"{len(left_alone) + len(moved)} are exempt, {len(found) - len(moved)} fail")
    if not shrink:
        tree.finish("tools", problems)


if __name__ == "__main__":
    main()
