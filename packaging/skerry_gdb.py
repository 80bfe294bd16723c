# SPDX-License-Identifier: Apache-2.0
"""gdb pretty-printers for Skerry's tasks and errors, and the command skerry-bt. Load with `source skerry_gdb.py`."""

import struct
import typing

import gdb  # type: ignore
import gdb.printing  # type: ignore

# The search for awaiters and its limits are those of skerry/async/internal/live_view.cc.
WORD = 8
PROMISE_OFFSET = 2 * WORD
BLOCK_BYTES = 1024
SEARCHED_FRAME_BYTES = 128 * 1024
SEARCHED_AWAITER_BYTES = 512
MAX_LINKS = 10_000
MAX_SCOPES = 16
MAX_TEXT_BYTES = 256
TRACE_KIND = 0


def peek(address: int, size: int) -> bytes:
    """Returns zeros if the memory is unreadable."""
    try:
        return bytes(gdb.selected_inferior().read_memory(address, size))
    except (gdb.error, OverflowError, ValueError):
        return bytes(size)


def word(address: int) -> int:
    return int(struct.unpack("Q", peek(address, WORD))[0])


def text_at(address: int, size: int = MAX_TEXT_BYTES) -> str:
    data = b"".join(peek(address + i, 1) for i in range(min(size, MAX_TEXT_BYTES)))
    return data.partition(b"\0")[0].decode(errors="replace")


def address_of(name: str) -> int:
    try:
        return int(gdb.parse_and_eval(f"(unsigned long) &'skerry::internal::{name}'"))
    except gdb.error as error:
        raise gdb.GdbError(f"skerry-bt needs a process or core file with Skerry's symbols: {error}") from error


def resume_symbol(frame: int) -> str:
    """The first word of a coroutine's frame is the function that resumes it."""
    return str(gdb.execute(f"info symbol {word(frame)}", to_string=True)).strip()


def coroutine_place(frame: int) -> str:
    name = resume_symbol(frame).split(" in section ")[0].split(" [clone ")[0]
    line = gdb.find_pc_line(word(frame))
    return f"{name} at {line.symtab.filename}:{line.line}" if line.symtab else name


class Layout(typing.NamedTuple):
    """TaskLayout of skerry/async/diagnostics/task_layout.h."""

    worker_fiber: int
    id: int
    name: int
    root: int
    scope: int
    innermost: int
    inherited: int
    outer: int
    value: int
    shared: int
    kind: int
    replaces_all: int
    scope_fiber: int
    parent: int
    trace_id: int
    label_kind: int


def awaited_by(layout: Layout, promise: int) -> int:
    """Searches the frame for an awaiter that links it to a live frame. Returns that frame's promise, or 0."""
    start = promise - promise % BLOCK_BYTES
    memory = b"".join(peek(start + offset, BLOCK_BYTES) for offset in range(0, SEARCHED_FRAME_BYTES, BLOCK_BYTES))
    for index, (value,) in enumerate(struct.iter_unpack("Q", memory)):
        awaiter = start + index * WORD - layout.parent
        if value != promise or awaiter < promise:
            continue
        for frame in map(word, range(awaiter, awaiter + SEARCHED_AWAITER_BYTES, WORD)):
            if word(frame + PROMISE_OFFSET) == awaiter and " in section .text" in resume_symbol(frame):
                return frame + PROMISE_OFFSET
    return 0


def context_value(layout: Layout, fiber: int, kind: int) -> int:
    value = word(fiber + layout.innermost)
    for _ in range(MAX_LINKS):
        if not value:
            break
        if peek(value + layout.replaces_all, 1)[0]:
            if kind == TRACE_KIND:
                return word(word(value + layout.shared))
        elif peek(value + layout.kind, 1)[0] == kind:
            return word(value + layout.value)
        value = word(value + layout.outer)
    return word(word(fiber + layout.inherited)) if kind == TRACE_KIND else 0


def describe_task(layout: Layout, fiber: int) -> str:
    lines = [f'task {word(fiber + layout.id)} "{text_at(word(fiber + layout.name))}"']
    promise = word(fiber + layout.root)
    while promise >= PROMISE_OFFSET and len(lines) <= MAX_LINKS:
        lines.insert(1, f"    {coroutine_place(promise - PROMISE_OFFSET)}")
        promise = awaited_by(layout, promise)
    if label := context_value(layout, fiber, layout.label_kind):
        method, method_size, route = struct.unpack("3Q", peek(label, 3 * WORD))
        lines.append(f"  request {text_at(method, method_size)} {text_at(word(route))}")
    trace_id = peek(context_value(layout, fiber, TRACE_KIND) + layout.trace_id, 16)
    if any(trace_id):
        lines.append(f"  trace {trace_id.hex()}")
    return "\n".join(lines)


class Backtrace(gdb.Command):  # type: ignore
    """Show the selected thread's running coroutine, its awaiters, and the route and trace id of its request."""

    def invoke(self, _argument: str, _from_tty: bool) -> None:
        table = address_of("kTaskLayout")
        layout = Layout(*(word(table + i * WORD) for i in range(len(Layout._fields))))
        fiber = word(word(address_of("current_worker")) + layout.worker_fiber)
        if not fiber:
            print("This thread is not running a task. Try: thread apply all skerry-bt")
        for depth in range(MAX_SCOPES + 1):
            if not fiber:
                break
            print(("in a scope of " if depth else "") + describe_task(layout, fiber))
            fiber = word(word(fiber + layout.scope) + layout.scope_fiber)


class TaskPrinter:
    """Shows which coroutine a task will run. Once a task is awaited, its frame belongs to the awaiter."""

    def __init__(self, value: typing.Any) -> None:
        self.value = value

    def to_string(self) -> str:
        pointer = gdb.lookup_type("void").pointer()
        frame = self.value["frame_"].address.cast(pointer.pointer()).dereference()
        if int(frame) == 0:
            return "Task (awaited or moved from)"
        return f"Task (not started) {coroutine_place(int(frame))}"


class ErrorPrinter:
    def __init__(self, value: typing.Any) -> None:
        self.value = value

    def to_string(self) -> str:
        code = str(self.value["code_"]).rpartition("::k")[2]
        shared = self.value["rep_"]["_M_ptr"]
        if int(shared) == 0:
            return "Error (moved from)"
        # Read as the pointer that starts a std::string, because a program may have no debug information for that type.
        text = shared.cast(gdb.lookup_type("char").pointer().pointer()).dereference().string(errors="replace")
        return f"Error {code}: {text}"


printers = gdb.printing.RegexpCollectionPrettyPrinter("skerry")
printers.add_printer("Task", r"^skerry::Task<.*>$", TaskPrinter)
printers.add_printer("Error", r"^skerry::Error$", ErrorPrinter)
gdb.printing.register_pretty_printer(None, printers, replace=True)
Backtrace("skerry-bt", gdb.COMMAND_STACK)
