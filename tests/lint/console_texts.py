#!/usr/bin/env python3
"""Each text of the console has a German one with the same placeholders, and the table has no text that is not used."""
import re

from common import tree

WEB = "console/web/"
TABLE = WEB + "texts.js"
STRING = r'"((?:[^"\\]|\\.)*)"'


def placeholders(text):
    return set(re.findall(r"\{(\w+)\}", text))


def main():
    table = dict(re.findall(rf"^  {STRING}:\s+{STRING},$", tree.read(TABLE), re.MULTILINE))
    used = {text: path for path in tree.files() if path.startswith(WEB) and path.endswith(".js")
            for text in re.findall(rf"\bt\({STRING}", tree.read(path))}
    problems = [f'{path}: add "{text}" to texts.js' for text, path in used.items() if text not in table]
    for english, german in table.items():
        if english not in used:
            problems.append(f'{TABLE}: no page uses "{english}"')
        if placeholders(english) != placeholders(german):
            problems.append(f'{TABLE}: "{german}" has other placeholders than "{english}"')
    tree.finish("console_texts", problems)


if __name__ == "__main__":
    main()
