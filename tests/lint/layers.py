#!/usr/bin/env python3
"""Dependencies point down only: an #include that goes up, or that closes a circle of folders, fails.

LAYERS has the order of the top folders, and INSIDE what their folders may include of each other. Below that, any order will do that
has no circle.
"""
import collections
import graphlib
import os
import re

from common import tree

LAYERS = tree.OURS

# What each folder may include of its neighbours; each may include itself and the layers below.
INSIDE = {
    "base": {
        "core": set(),
        "async": {"core"},
        "crdt": {"core", "async"},
        "os": {"core", "async"},
    },
    "store": {
        "meta": set(),
        "quorum": set(),
        "table": {"meta", "quorum"},
        "crypt": {"meta", "quorum", "table"},
        "policy": set(),
        "iam": {"table", "crypt", "policy"},
        "register": {"meta", "quorum"},
        "line": set(),
        "block": {"meta", "quorum", "line"},
        "merged": {"meta", "quorum", "register"},
        "objects": {"meta", "quorum", "table", "crypt", "policy", "iam", "register", "block", "merged"},
        "erasure": {"meta", "quorum", "table", "register", "block", "merged", "objects"},
        "sync": {"meta", "quorum", "table", "crypt", "policy", "iam", "register", "block", "merged", "objects"},
    },
    "features": collections.defaultdict(lambda: {"hooks"}, {
        "replication": {"hooks", "events"},
        "import": {"hooks", "bulk", "events", "replication"},
        "mc_admin": {"hooks", "import"},
        "apply": {"hooks", "events", "replication"},
    }),
}
# The simulation runs these, and puts its own loop, disk and sockets in the place of base/os. It has no files of LMDB.
SIMULATED = re.compile(r"base/(?!os/)|proto/|gossip/|store/(?!meta/lmdb_\w+\.cpp)|s3gw/(?!http/)|cluster/(layout|amnesia)/|features/\w+/(core|s3)/")
# The core of a feature stands on the store, and on the cores of other features.
FEATURE_CORE = re.compile(r"features/\w+/core/")
# gRPC is slow to compile and replaceable.
GRPC_USERS = ("peer/grpc/", "tests/")

INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*([<"])([^>"]+)[>"]', re.MULTILINE)


def folder(path, depth=1):
    parts = path.split("/")
    return parts[depth - 1] if len(parts) > depth else ""


def wrong(path, name):
    """Why PATH may not include NAME, or None."""
    if re.match(r"(grpc|grpcpp|google/protobuf)/", name):
        is_about_rows = path.startswith("proto/") and name.startswith("google/protobuf/")  # see proto/README.md
        if not path.startswith(GRPC_USERS) and not is_about_rows:
            return "gRPC and protobuf belong to peer/grpc; everything else speaks to proto/peers.h"
        return None
    top, target = folder(path), folder(name)
    if target not in LAYERS:
        return None
    if LAYERS.index(target) > LAYERS.index(top):
        return f"{top}/ is below {target}/ and must not know it"
    if name.startswith("base/os/") and SIMULATED.match(path):
        return "this folder must run without base/os; take the interface of base/async as an argument"
    if FEATURE_CORE.match(path) and not FEATURE_CORE.match(name) and LAYERS.index(target) > LAYERS.index("store"):
        return "the core of a feature knows only store/, what is below it, and other cores"
    if top == "node" and target == "features" and folder(name, 2) != "hooks" and path != "node/feature_list.cpp":
        return "only node/feature_list.cpp may include a feature; use a hook of features/hooks/feature.h"
    if top == target and top in INSIDE:
        mine, theirs = folder(path, 2), folder(name, 2)
        if top != "features" and mine not in INSIDE[top]:
            return f"tests/lint/layers.py does not know {top}/{mine}: say there what it may include"
        if theirs != mine and theirs not in INSIDE[top][mine]:
            return f"{top}/{mine} must not include {top}/{theirs}"
    return None


def circles(includes):
    """`includes`: {one: {another: an include between them}}. Each circle is opened when it was told, to find the next."""
    while True:
        try:
            graphlib.TopologicalSorter(includes).prepare()
            return
        except graphlib.CycleError as error:
            circle = error.args[1][::-1]
        steps = [includes[one][following] for one, following in zip(circle, circle[1:], strict=False)]
        yield "\n  ".join([f"a circle: {' -> '.join(circle)}; move a file down, or hand in what it needs", *steps])
        del includes[circle[0]][circle[1]]


def main():
    known = set(tree.files())
    problems = [f"{path}: its top folder is no layer; give it a place in OURS of tests/lint/common/tree.py" for path in sorted(known)
                if path.endswith(tree.CODE) and folder(path) not in (*LAYERS, "docs")]
    of_folders, of_files = collections.defaultdict(dict), collections.defaultdict(dict)
    for path in tree.sources():
        text = tree.read(path)
        for found in INCLUDE.finditer(text):
            line = text.count("\n", 0, found.start()) + 1
            name = found.group(2)
            place = f'{path}:{line}: includes "{name}"'
            reason = wrong(path, name)
            if not reason and found.group(1) == '"' and name not in known and not name.endswith((".pb.h", ".api.h", "_gen.h")):
                if not re.match(r"(doctest|grpc)", name):
                    reason = "no such file: includes are named from the root of the tree"
            if reason:
                problems.append(f"{place}: {reason}")
            elif name in known:
                of_files[path][name] = place
                if os.path.dirname(name) != os.path.dirname(path):
                    of_folders[os.path.dirname(path)].setdefault(os.path.dirname(name), place)
    tree.finish("layers", [*problems, *circles(of_folders), *circles(of_files)])


if __name__ == "__main__":
    main()
