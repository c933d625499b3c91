"""The text of a scenario: which boxes there are, what is typed on which, and what is printed. README.md has the format."""
import itertools
import re
import time
from dataclasses import dataclass, field

ENDS_WITHIN_S = 120  # a bound for what would hang
SAME_FOR_S = 8       # a recording takes what a repeated command says when it has said it for so long

# Placeholders and what they stand for. The first ones are put into recordings; the last value of each can be typed.
PATTERNS = {
    "token": r"covey2-[A-Za-z0-9_-]+",
    "access-key": r"CV[A-Z2-7]{18}",
    "secret-key": r"(?<![A-Za-z0-9/+])[A-Za-z0-9/+]{40}(?![A-Za-z0-9/+])",
    "id": r"\b(?:[0-9a-f]{64}|[0-9a-f]{32})\b",
    "time": r"\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d(?:\.\d+)?Z?",
    "short-id": r"\b(?=[0-9a-f]*[0-9])[0-9a-f]{8}\b",
    "age": r"(?:(?<=  )now(?=  )|\d+ (?:ms|s|min|h|days) ago)",
    "took": r"\d+(?:\.\d+)? (?:ms|s|min|h|days)\b",
    "version": r"(?<![\w.])\d+\.\d+\.\d+(?:[-+]\w+)?(?![\w.])",
    "free": r"\d+\.[1-9] [KMG]iB",  # a size that is not round changes from run to run
    # Only where somebody writes them: what they stand for should be seen where it can be.
    "size": r"\d+(?:\.\d+)? (?:[KMGTP]i)?B",
    "number": r"\d+",
    "text": r".*?",
}
RECORDED = list(PATTERNS)[:10]
PLACEHOLDER = re.compile("<(%s)>" % "|".join(PATTERNS))
BOX = re.compile(r"(?P<kind>box|machine) (?P<name>[\w-]+)(?P<options>(?: \w+=\S+)*)$")
TYPED = re.compile(r"(?P<wait>wait )?(?P<box>[\w-]+)\$ (?P<command>.*)$")
POWER = re.compile(r"power (?P<what>off|on|restart)(?P<boxes>(?: [\w-]+)+)$")
EXIT = re.compile(r"\[(\d+)\]$")


@dataclass
class Step:
    before: list  # comments and empty lines
    wait: bool
    box: str
    command: str
    printed: list = field(default_factory=list)  # lines, with placeholders
    code: int = 0

    def text(self):
        code = [f"[{self.code}]"] if self.code else []
        return [*self.before, f"{'wait ' if self.wait else ''}{self.box}$ {self.command}", *self.printed, *code]


@dataclass
class Power:
    """Somebody pulls cables of machines, or puts them back."""
    before: list
    what: str
    boxes: list

    def text(self):
        return [*self.before, " ".join(["power", self.what, *self.boxes])]


@dataclass
class Scenario:
    head: list
    boxes: dict
    steps: list
    tail: list

    def text(self):
        return "\n".join([*self.head, *(line for step in self.steps for line in step.text()), *self.tail]) + "\n"


def parse(text):
    """REQUIRES: what a command prints has no empty line at its end and no line that starts with #, or they are lost."""
    scenario, loose = Scenario([], {}, [], []), []
    for number, line in enumerate(text.splitlines(), 1):
        step = scenario.steps[-1] if scenario.steps else None
        if found := BOX.match(line):
            scenario.boxes[found["name"]] = {"kind": found["kind"], **dict(option.split("=", 1) for option in found["options"].split())}
            scenario.head += [*loose, line]
            loose = []
        elif found := TYPED.match(line):
            if found["box"] not in scenario.boxes:
                raise ValueError(f"line {number}: there is no box {found['box']}")
            scenario.steps.append(Step(loose, bool(found["wait"]), found["box"], found["command"]))
            loose = []
        elif found := POWER.match(line):
            names = found["boxes"].split()
            if strange := [name for name in names if scenario.boxes.get(name, {}).get("kind") != "machine"]:
                raise ValueError(f"line {number}: there is no machine {strange[0]}")
            scenario.steps.append(Power(loose, found["what"], names))
            loose = []
        elif not line or line.startswith("#"):
            loose.append(line)
        elif not isinstance(step, Step):
            raise ValueError(f"line {number}: not a box, a command or a comment: {line}")
        elif found := EXIT.match(line):
            step.code = int(found[1])
        else:
            step.printed += [*loose, line]  # an empty line within what is printed
            loose = []
    scenario.tail = loose
    return scenario


def squeezed(line):
    """The columns of a table are as wide as their widest cell: how many spaces stand between two does not matter."""
    return re.sub(r" {2,}", "  ", line.rstrip())


def pattern_of(line):
    out, at = "", 0
    line = squeezed(line)
    for found in PLACEHOLDER.finditer(line):
        out += re.escape(line[at:found.start()]) + f"({PATTERNS[found[1]]})"
        at = found.end()
    return re.compile(out + re.escape(line[at:]))


def agrees(expected, got):
    """The values of the placeholders when the lines say the same, else None. A line `...` stands for any lines."""
    if not expected:
        return None if got else {}
    if expected[0] == "...":
        for skipped in range(len(got) + 1):
            if (rest := agrees(expected[1:], got[skipped:])) is not None:
                return rest
        return None
    found = pattern_of(expected[0]).fullmatch(squeezed(got[0])) if got else None
    rest = agrees(expected[1:], got[1:]) if found else None
    if rest is None:
        return None
    return {**dict(zip(PLACEHOLDER.findall(expected[0]), found.groups())), **rest}


def generalised(got, expected):
    """GOT as it goes into the file: lines that the old text stands for stay as they were written there."""
    old = [line for line in expected if line != "..."]
    out = []
    for line in got:
        same = next((one for one in old if pattern_of(one).fullmatch(squeezed(line))), None)
        if same is None:
            for name in RECORDED:
                line = re.sub(PATTERNS[name], f"<{name}>", line)
            same = line
        out.append(same.rstrip())
    return aligned(out)


def aligned(lines):
    """Tables have straight columns again, though placeholders are as long as they are."""
    out = []
    for _, block in itertools.groupby(lines, key=lambda line: len(re.split(r" {2,}", line.strip()))):
        rows = [re.split(r"(?<=\S) {2,}", line) for line in block]
        widths = [max(map(len, column)) for column in zip(*rows)]
        out += ["  ".join(cell.ljust(width) for cell, width in zip(row, widths)).rstrip() for row in rows]
    return out


class Player:
    """Types the steps. `record`: what differs is taken over into the scenario in place of a failure."""

    def __init__(self, boxes, record=False):
        self.boxes, self.record, self.values = boxes, record, {}

    def play(self, step):
        if isinstance(step, Power):
            self.boxes.power(step.what, step.boxes)
            return
        unseen = [name for name in PLACEHOLDER.findall(step.command) if name not in self.values]
        if unseen:
            raise ValueError(f"nothing has printed a <{unseen[0]}> yet that could be typed: {step.command}")
        command = PLACEHOLDER.sub(lambda found: self.values[found[1]], step.command)
        began = changed = time.monotonic()
        last = None
        while True:
            printed, code = self.boxes[step.box].run(command, ENDS_WITHIN_S)
            got = [line.rstrip() for line in printed.rstrip().splitlines()]
            values = agrees(step.printed, got) if code == step.code else None
            if values is not None:
                break
            now, new = time.monotonic(), (generalised(got, step.printed), code)
            if new != last:
                last, changed = new, now
            if self.record and (not step.wait or now - changed > SAME_FOR_S):
                step.printed, step.code = last
                values = agrees(step.printed, got) or {}
                break
            if not step.wait or now - began > ENDS_WITHIN_S:
                raise Differs(step, last)
            time.sleep(0.2)
        self.values.update(values)


class Differs(Exception):
    def __init__(self, step, last):
        super().__init__()
        self.expected = step.text()[len(step.before):]
        self.got = Step([], step.wait, step.box, step.command, *last).text()
