#!/usr/bin/env python3
"""The house style, as far as a script can see it (CONTRIBUTING.md says why). Each rule is a function below."""
import os
import re

from common import tree

LONG_FILE_LINES = 800
LINE_COLUMNS_MAX = 100
LONG_FUNCTION_LINES = 100  # the aim is 70; clang-format's wrapping makes some longer
# Real time and real randomness: everything else gets a Clock and an Rng, or a seed would not replay.
REAL_WORLD = ("base/os/", "tests/")
# Where they are meant: keys and nonces need real randomness (no seed decides on them), and gRPC wants its deadlines
# in the system's time, as do the threads that block on the targets of events. A new line here needs a reason as good.
SECRETS = ("gossip/swim/seal.cpp", "peer/identity/files.cpp", "peer/identity/invitation.cpp", "peer/relay/tunnels.cpp",
           "peer/identity/secret_for_gateway.cpp", "peer/data/frame_cipher.cpp",
           "box/folder_keys.cpp", "store/crypt/cluster_sealer.cpp", "store/crypt/encryption_keys.cpp",
           "store/iam/session.cpp", "store/iam/session_keys.cpp", "store/objects/model/encryption.cpp",
           "store/objects/users/key_users.cpp", "console/seal.cpp", "console/zip_downloads.cpp",
           "features/events/targets/webhook.cpp")
OUTSIDE_TIME = ("peer/grpc/", "features/events/targets/")
CLOCK = re.compile(
    r"\b(steady_clock|system_clock|high_resolution_clock)\s*::\s*now\b"
    r"|\b(gettimeofday|clock_gettime|time)\s*\(\s*(NULL|nullptr|0|CLOCK_\w+)")
RANDOM = re.compile(
    r"\bstd::(random_device|mt19937\w*|default_random_engine|rand|srand)\b"
    r"|\brandombytes_\w+\s*\(|\bRAND_bytes\s*\(|\bgetrandom\s*\(")
THROW = re.compile(r"\bthrow\b(?!\s*\(\s*\))")
KEYWORDS = {"if", "for", "while", "switch", "catch", "do", "else", "return", "namespace", "struct", "class", "enum",
            "union", "extern", "try"}


def at(path, text, offset):
    return f"{path}:{text.count(chr(10), 0, offset) + 1}"


def length(path, text):
    if (lines := text.count("\n")) > LONG_FILE_LINES:
        yield f"{path}: {lines} lines"


def width(path, text):
    for number, line in enumerate(text.split("\n"), 1):
        if len(line) > LINE_COLUMNS_MAX:
            yield f"{path}:{number}: {len(line)} columns, at most {LINE_COLUMNS_MAX}: clang-format -i {path}"


def pragma_once(path, text):
    if path.endswith(".h") and not re.search(r"^#pragma once$", text, re.MULTILINE):
        yield f"{path}: no #pragma once"


def determinism(path, code):
    if path.startswith(REAL_WORLD):
        return
    for found in () if path.startswith(OUTSIDE_TIME) else CLOCK.finditer(code):
        yield f"{at(path, code, found.start())}: reads the real clock; take a Clock& (base/async/clock.h)"
    for found in () if path in SECRETS else RANDOM.finditer(code):
        yield f"{at(path, code, found.start())}: draws real random numbers; take an Rng& (base/async/rng.h)"


def exceptions(path, code):
    for found in THROW.finditer(code):
        yield f"{at(path, code, found.start())}: throws; errors are values (base/core/result.h)"


def functions(path, code):
    """Blocks that follow a ')' and are no statement: near enough to a function's body."""
    stack = []
    for found in re.finditer(r"[{}]", code):
        if found.group() == "{":
            stack.append((found.start(), is_function(code, found.start())))
        elif stack:
            start, function = stack.pop()
            if function:
                lines = code.count("\n", start, found.start()) + 1
                if lines > LONG_FUNCTION_LINES:
                    yield f"{at(path, code, start)}: a function of {lines} lines"


def is_function(code, brace):
    start = max(code.rfind(c, 0, brace) for c in ";{}") + 1
    head = code[start:brace].strip()
    first = re.match(r"[A-Za-z_]\w*", head)
    if not first or first.group() in KEYWORDS or "(" not in head:
        return False
    return not re.search(r"=\s*$", head)


def readmes(paths):
    for folder in sorted({os.path.dirname(path) for path in paths}):
        top = folder.split("/")[0]
        # Unit tests mirror the tree: what they test is described there.
        if folder.startswith("tests/unit/") or folder in ("base", "store", "gossip"):
            continue
        if os.path.dirname(folder) == "features":  # features/README.md describes them
            continue
        if not os.path.isfile(os.path.join(tree.TREE, folder, "README.md")):
            yield f"{folder}/ ({top}): no README.md: what it is, what it may depend on, where to start reading"


def main():
    paths = tree.sources()
    problems = list(readmes(paths))
    for path in paths:
        text = tree.read(path)
        code = tree.blank(text)
        tree.report_sizes([*length(path, text), *functions(path, code)])
        for rule, seen in ((width, text), (pragma_once, text), (determinism, code), (exceptions, code)):
            problems += rule(path, seen)
    tree.finish("style", problems)


if __name__ == "__main__":
    main()
