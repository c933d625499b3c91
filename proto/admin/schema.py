"""The calls and messages of proto/admin.proto, as protoc reads them."""
import ast
import pathlib
import re
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field, replace

ROOT = "proto/admin.proto"
ANY_JSON = "Value"  # google.protobuf.Value
# Numbers of fields in descriptor.proto: protoc says by these where a comment stands.
MESSAGES, SERVICES, MEMBERS = 4, 6, 2


@dataclass
class Field:
    name: str
    type: str  # of a map: that of its values
    label: str  # "", "optional", "repeated" or "map"
    options: set[str]
    comment: str


@dataclass
class Message:
    name: str
    comment: str
    fields: list[Field]


@dataclass
class Call:
    service: str
    name: str
    comment: str
    request: str
    answer: str
    routes: list[str]
    options: defaultdict[str, str]


@dataclass
class Block:
    """A message in protobuf's text format."""
    values: defaultdict[str, list[str]] = field(default_factory=lambda: defaultdict(list))
    blocks: defaultdict[str, list["Block"]] = field(default_factory=lambda: defaultdict(list))

    def value(self, name: str) -> str:
        return "".join(self.values[name])

    def block(self, name: str) -> "Block":
        return next(iter(self.blocks[name]), Block())

    def type_of(self, name: str) -> str:
        return self.value(name).rpartition(".")[2]


def read_block(lines: Iterator[str]) -> Block:
    block = Block()
    while (line := next(lines, "}").strip()) != "}":
        name, _, value = line.partition(" ")
        name = name.strip("[]:").removeprefix("covey.api.")
        if value == "{":
            block.blocks[name].append(read_block(lines))
        else:
            block.values[name].append(ast.literal_eval("b" + value).decode() if value[0] == '"' else value)
    return block


def protoc(tree: pathlib.Path, *options: str, given: bytes = b"") -> bytes:
    done = subprocess.run(["protoc", *options, ROOT], cwd=tree, input=given, stdout=subprocess.PIPE, check=False)
    if done.returncode != 0:
        sys.exit(done.returncode)
    return done.stdout


def read_field(message: Block, declared: Block, comment: str) -> Field:
    name, options = declared.value("name"), declared.block("options").values
    if re.search("secret|token|password", name) and "sensitive" not in options:
        sys.exit(f"{ROOT}: {message.value('name')}.{name} needs (sensitive) = true or false")
    label = "repeated" if declared.value("label") == "LABEL_REPEATED" else "optional" if declared.value("proto3_optional") else ""
    for entry in message.blocks["nested_type"]:
        if entry.value("name") == declared.type_of("type_name"):
            label, declared = "map", entry.blocks["field"][1]
    kind = declared.type_of("type_name") or declared.value("type").removeprefix("TYPE_").lower()
    return Field(name, kind, label, {option for option, value in options.items() if value == ["true"]}, comment)


class Schema:
    def __init__(self, tree: pathlib.Path) -> None:
        self.messages: dict[str, Message] = {}
        self.calls: list[Call] = []
        # protoc prints the descriptors, too, so the build needs no Python package.
        packed = protoc(tree, "--include_imports", "--include_source_info", "--descriptor_set_out=/dev/stdout")
        text = protoc(tree, "--decode=google.protobuf.FileDescriptorSet", given=packed).decode()
        files = {file.value("name"): file for file in read_block(iter(text.splitlines())).blocks["file"]}
        for name in ["proto/admin/common.proto", *files[ROOT].values["dependency"]]:
            self.read_file(files[name])
        taken: set[str] = set()
        for call in self.calls:
            if mistake := self.mistake_in(call, taken):
                sys.exit(f"{ROOT}: {call.name} {mistake}")
            taken.update([] if call.options["when"] else call.routes, filter(None, [call.options["console"]]))

    def read_file(self, file: Block) -> None:
        comments = {tuple(map(int, place.values["path"])): " ".join((place.value("leading_comments") + place.value("trailing_comments")).split())
                    for place in file.block("source_code_info").blocks["location"]}
        for i, message in enumerate(file.blocks["message_type"]):
            fields = [read_field(message, one, comments[MESSAGES, i, MEMBERS, k]) for k, one in enumerate(message.blocks["field"])]
            self.messages[message.value("name")] = Message(message.value("name"), comments[MESSAGES, i], fields)
        for i, service in enumerate(file.blocks["service"]):
            for k, method in enumerate(service.blocks["method"]):
                said = method.block("options").block("call").values
                options = defaultdict(str, {name: values[0] for name, values in said.items()})
                self.calls.append(Call(service.value("name"), method.value("name"), comments[SERVICES, i, MEMBERS, k],
                                       method.type_of("input_type"), method.type_of("output_type"), said["route"], options))

    def mistake_in(self, call: Call, taken: set[str]) -> str:
        if not call.routes or not all(re.fullmatch(r"(GET|POST|DELETE) /v1/\S+", route) for route in call.routes):
            return 'needs a route such as "GET /v1/keys"'
        if twice := taken & {*call.routes, call.options["console"]}:
            return f"is hidden by an earlier call with {min(twice)}"
        if bool(call.options["console"]) != call.options["action"].startswith("covey:"):
            return "needs both `console` and a covey: `action`, or neither"
        named = {*re.findall(r"\{(\w+)\}", "".join(call.routes)), *call.options["when"].split(), *call.options["console_fields"].split()}
        unknown = named - {one.name for one in self.members(call.request)}
        return f"names the field {min(unknown)}, which {call.request} does not have" if unknown else ""

    def members(self, name: str) -> Iterator[Field]:
        """The fields as they stand in the JSON object."""
        for one in self.messages[name].fields if name in self.messages else []:
            if "flatten" not in one.options:
                yield one
                continue
            for inner in self.members(one.type):
                yield replace(inner, options=inner.options | {"optional"}) if one.label else inner

    def is_secret(self, one: Field) -> bool:
        return "sensitive" in one.options or any(map(self.is_secret, self.members(one.type)))

    def used_by(self, names: list[str]) -> list[Message]:
        """These messages and all that they hold, each after those that it holds."""
        found: dict[str, Message] = {}
        for message in filter(None, map(self.messages.get, names)):
            found |= {one.name: one for one in [*self.used_by([member.type for member in message.fields]), message]}
        return list(found.values())
