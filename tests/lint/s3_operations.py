#!/usr/bin/env python3
"""docs/reference/s3.md says of every operation of S3's API whether it is there, as the gateway's tables have it.

  tests/lint/s3_operations.py           names what the page lacks or has wrong
"""
import os
import re
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
PAGE = "docs/reference/s3.md"
BY_A_HEADER = {"CopyObject": True}  # a PutObject with x-amz-copy-source


def read(path):
    with open(os.path.join(ROOT, path), encoding="utf-8") as f:
        return f.read()


def routes():
    """Operation -> is it built; from the tables in route.cpp."""
    found = {}
    for body in re.findall(r'static constexpr Route k\w+Routes\[\] = \{(.*?)\n\};', read("s3gw/ops/route.cpp"), re.S):
        for name, rest in re.findall(r'\{"(\w+)", "[A-Z]+",(.*?)\}(?=,|\s*$)', body, re.S):
            found[name] = "nullptr" not in rest
    return found


def keeps(text, parser):
    """Does the parser ever keep anything? One that only takes what holds anyway does not. Others' files: yes."""
    body = re.search(rf"^static Kept {parser}\(.*?^\}}", text, re.S | re.M)
    return not body or re.search(r"return std::optional(<std::string>\([^)]|\()", body[0]) is not None


def settings():
    """?sub-resource -> can it be set."""
    text = read("s3gw/ops/settings.cpp")
    body = re.search(r"kSettings\[\] = \{(.*?)\n\};", text, re.S)[1]
    entries = re.split(r'\n    (?=\{"[\w-]+",)', "\n" + body.strip("\n"))
    found = {}
    for entry in entries:
        name, parser = re.match(r'\{"([\w-]+)",', entry.strip()), re.search(r"\bparse_\w+", entry)
        if name:
            found["?" + name[1]] = bool(parser) and keeps(text, parser[0])
    return found


def told():
    rows = {}
    for names, there in re.findall(r"^\| ([^|]+) \| (yes|no) \|", read(PAGE), re.M):
        for name in names.split(", "):
            rows[name.strip("` ")] = there == "yes"
    return rows


def main():
    wanted, page, wrong = {**routes(), **settings(), **BY_A_HEADER}, told(), []
    for name, built in sorted(wanted.items()):
        if name not in page:
            wrong.append(f"{PAGE} lacks {name} ({'there' if built else 'not there'})")
        elif page[name] != built:
            wrong.append(f"{PAGE} says that {name} is {'' if page[name] else 'not '}there")
    wrong += [f"{PAGE} has {name}, which the gateway does not know" for name in sorted(set(page) - set(wanted))]
    for line in wrong:
        print(line)
    print(f"lint s3 operations: {len(wrong)} problem(s)" if wrong else "lint s3 operations: ok")
    return bool(wrong)


if __name__ == "__main__":
    sys.exit(main())
