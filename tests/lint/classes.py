#!/usr/bin/env python3
"""Reports classes with more than 25 methods or 12 dependencies.

The figures are read from the text of the headers. Methods: declared member functions, each overload by itself, without
constructors, destructors and operators. Dependencies: what the class uses and does not own, so members that are references,
pointers or callbacks (std::function), and references that a constructor takes. A struct of dependencies counts like a class.
A struct without a constructor is a bag: what holds one, or derives from one, has its dependencies too, at any depth. Runtime counts as one.
"""
import collections
import re

from common import tree

MANY_METHODS = 25
MANY_DEPENDENCIES = 12

HEAD = re.compile(r"(?<!enum )\b(?P<kind>class|struct)\s+(?:\[\[\w+\]\]\s*)?(?P<name>[\w:]+)(?:\s+final)?\s*(?P<bases>:[^;{()]*)?\{")
ACCESS = re.compile(r"\b(?:public|private|protected)\s*:")
NO_MEMBER = re.compile(r"(?:using|friend|typedef|static_assert|enum|struct|class|union)\b")
FUNCTION = re.compile(r"^[^=(]*?(?P<name>~?\w+)\s*\(")
# Data that is handed over by reference, not a part of the system that is used.
DATA = re.compile(r"const\s+std::|&&|initializer_list|string_view")
Class = collections.namedtuple("Class", "path line name is_bag methods dependencies held")


def closing(text, start):
    """Where the bracket that opens at `start` is closed."""
    pairs = {"{": "}", "(": ")", "<": ">"}
    opens, closes, depth = text[start], pairs[text[start]], 0
    for i in range(start, len(text)):
        if text[i] == opens:
            depth += 1
        elif text[i] == closes and not (closes == ">" and text[i - 1] == "-"):
            depth -= 1
            if depth == 0:
                return i
    return len(text) - 1


def without_templates(text):
    """std::function<void()> x -> std::function x"""
    while found := re.search(r"(?<!operator)<(?![<=])", text):
        text = text[:found.start()] + text[closing(text, found.start()) + 1:]
    return text


def members(body):
    """The declarations of a class, without bodies of functions and of nested classes."""
    declaration, i = "", 0
    while i < len(body):
        if body[i] == "{":
            i = closing(body, i)
            # A function needs no semicolon after its body; `int x{1};` and nested classes have one.
            if "(" in without_templates(declaration) and not re.match(r"\s*;", body[i + 1:]):
                yield declaration
                declaration = ""
        elif body[i] == ";":
            yield declaration
            declaration = ""
        else:
            declaration += body[i]
        i += 1


def parameters(text):
    """What stands between the first parentheses, split at its commas."""
    start = text.index("(")
    return text[start + 1:closing(text, start)].split(",")


def measure(name, body):
    """The number of methods, the names of dependencies, and the types of the other members."""
    methods, dependencies, held = 0, set(), []
    for declaration in members(ACCESS.sub("", body)):
        text = " ".join(without_templates(declaration).split())
        if not text or NO_MEMBER.match(text) or re.search(r"\boperator\b", text):
            continue
        function = FUNCTION.match(text)
        if function and function["name"].lstrip("~") == name:
            uses = [part.split("=")[0] for part in parameters(text)]
            dependencies.update(re.findall(r"\w+", part)[-1] for part in uses if "&" in part and not DATA.search(part))
        elif function:
            methods += 1
        elif not text.startswith("static"):
            kind = text.split("=")[0]
            if re.search(r"[&*]|std::function\b|^Runtime ", kind):
                dependencies.update(re.findall(r"\w+", part)[-1].rstrip("_") for part in kind.split(","))
            else:
                held.append(kind.removeprefix("const ").split()[0])
    return methods, dependencies, held


def classes(path, code):
    """Each class of a header. Its name begins with those of the classes around it."""
    around = []
    for found in HEAD.finditer(code):
        end = closing(code, found.end() - 1)
        around = [one for one in around if one[1] > end] + [(found["name"], end)]
        methods, dependencies, held = measure(found["name"].split("::")[-1], code[found.end():end])
        is_bag = found["kind"] == "struct" and not re.search(rf"\b{found['name']}\(", code[found.end():end])
        yield Class(path, code.count("\n", 0, found.start()) + 1, "::".join(name for name, _ in around), is_bag,
                    methods, dependencies, held + re.findall(r"\w[\w:]*", found["bases"] or ""))


def all_dependencies(one, bags):
    """Those of the class and of its bags. Two of one name are taken for the same."""
    found, scopes = set(one.dependencies), one.name.split("::")
    for kind in one.held:
        names = ("::".join([*scopes[:depth], kind]) for depth in range(len(scopes), -1, -1))
        if bag := next((bags[name] for name in names if name in bags and name != one.name), None):
            found |= all_dependencies(bag, bags)
    return found


def judge(found, what, limit):
    """`found` has (place, class, number of `what`)."""
    for place, name, number in found:
        if number > limit:
            yield f"{place}: {name} has {number} {what}"


def main():
    found = [one for path in tree.sources() if path.endswith(".h") for one in classes(path, tree.blank(tree.read(path)))]
    bags = {one.name: one for one in found if one.is_bag}
    methods = [(f"{one.path}:{one.line}", one.name, one.methods) for one in found]
    dependencies = [(f"{one.path}:{one.line}", one.name, len(all_dependencies(one, bags))) for one in found]
    tree.report_sizes([*judge(methods, "methods", MANY_METHODS), *judge(dependencies, "dependencies", MANY_DEPENDENCIES)])


if __name__ == "__main__":
    main()
