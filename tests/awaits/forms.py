# SPDX-License-Identifier: Apache-2.0
"""The grammar of statements around co_await, over the names of effects.h.

A form may use `c`, which is false in one run and true in the other, a Note `note`, a Maybe `maybe` that points to it,
and a Constructed `built`. `A` stands for an await. The language fixes the order of all effects in these forms.
"""

import re
from collections.abc import Iterator
from itertools import product

# Where an expression E can stand.
PLACES = (
    "E;", "auto x = E; call(x);", "co_return E;", "if (E) call(7);", "call(E);",
    "int x = E; call(x);", "bool x = E; call(x);", "long x; x = E; call(x);", "int x = 1; x += E; call(x);",
    "Note x = E;", "const int& x = E; call(x);", "Aggregate x{.first = E}; call(x.first);",
    "if (int x = E) call(x);", "if (int x = E; x == 1) call(7);", "switch (int(E)) { case 1: call(7); }",
    "int i = 0; while (E) if (++i == 2) break;", "int i = 0; do { if (++i == 2) break; } while (E);",
    "for (int i = 0; E;) if (++i == 2) break;", "for (int i = 0; i < 2; E) if (++i == 1) continue;",
)
# The first places differ most in what GCC does with them, so the short run uses only those.
SHORT_PLACES = PLACES[:5]

CONDITIONS = ("c && X", "c || X", "c ? X : 0", "c ? 0 : X")
MORE_CONDITIONS = ("c and X", "!(c && X)", "c && !X", "c && X && call(5)", "c && call(5) && X", "(c && X) || call(5)",
                   "c || (call(0) && X)", "c ? (call(0) ? 1 : X) : 0", "c ? X : call(5)")
AWAITS = ("A", "(co_await noted(2)).number", "(co_yield 2)")
OPERANDS = ("2", "note.number", "maybe->number", "call(2)", "look(call(2))", "use(Note(2))", "use(note)",
            "use(move(note))", "use(*maybe)", "note.next_note().number", "[n = Note(2)] { return n.number; }()")
# How the statement of a condition C comes to await, if C does not.
AROUND = ("co_await task(C)", "A == 1 ? int(C) : 0")

# The language evaluates X before Y.
SEQUENCES = ("(X, Y)", "Aggregate{X, Y}.first", "Aggregate{.first = X, .second = Y}.first", "Constructed{X, Y}.first",
             "note.then(X).then(Y).number", "(note << X << Y).number", "[x = X, y = Y] { return x + y; }()")
EARLIER = ("note.number", "note.next()", "co_await task(note.next())")
LATER = ("co_await task(note.next())", "use(move(note))", "use(note.next_note())")

# The check must accept these.
SOUND = (
    "if (c && A) call(7);", "if (!c || maybe->number == 3 || !A) call(7); else call(8);",
    "if (call(c) && co_await task(use(Note(2)))) call(7);", "if (A == c || co_await task(use(Note(3)))) call(7);",
    "if (Note x = co_await noted(2); c && use(x)) call(7);", "if (c && use(Note(2))) A;",
    "if (c) call(7); else if (A) call(8);", "co_await task(c ? 1 : note.number);",
    "co_await task(c ? maybe->number : 0);", "co_await task(c && maybe->number == 9);",
    "co_await task([&] { return c ? use(Note(2)) : 0; }());", "co_await task(use(move(note)));",
    "co_await task(co_await task(2));", "use(co_await noted(2));", "note.then(A).then(2);",
    "const Note& x = co_await noted(2); call(x.number);", "auto&& x = (co_await noted(2)).number; call(x);",
    "Aggregate x{.first = note.next(), .second = co_await task(note.next())};", "auto [x, y] = Aggregate{A, 2};",
    "int x = call(2), y = A; call(x + y);", "int x[3] = {}; x[call(2)] = A;", "call(2), A;",
    "Note* x = new Note(A); delete x;",
    "try { throw use(co_await noted(2)); } catch (int x) { call(x); }",
    "for (int i = A; i < 3; i += A) { if (i == 1) continue; call(i); }",
    "int i = 0; while (int x = co_await task(2 - i++)) { if (x == 2) continue; call(x); }",
    "for (int i = 0; co_await task(2 - i); ++i) { if (i == 0) continue; call(7); }",
    "int i = 0; do call(7); while (use(co_await noted(2 - ++i)));",
    "for (int i = 0; i < 2; ++i) switch (A) { case 1: continue; default: call(7); }",
)

# One for each way in which GCC 16.2 is wrong. The test reports those that the compiler at hand gets right.
FAULTY = (
    "co_return c ? 0 : A;", "call(c && A);", "while (c && A) break;", "if (c && A && call(2)) call(7);",
    "note = c ? co_await noted(2) : Note(3);", "co_await (c ? task(use(move(note))) : task(3));",
    "if (A == c && use(Note(2))) call(7);", "co_await task(Constructed(c ? *maybe : built).first);",
    "Constructed x{call(2), A};", "for (int x : {A, co_await task(2)}) call(x);", "note.then(2).then(A);",
    "note << 2 << A;", "call((call(2), A));", "int x[2] = {}; x[A] = call(2);",
    "co_await task(Aggregate{note.number, use(move(note))}.first);",
    "int i = 0; do { if (++i == 1) continue; call(7); } while (co_await task(i < 3));",
    "for (int i = 0; int x = co_await task(2 - i); ++i) call(x);",
)

# The manual's limit: two steps without an await, which share no name, so that only their insides can connect them.
UNSEEN = ("co_await task(Constructed{call(2), use(Note(3))}.first);",)


def fill(pattern: str, **parts: str) -> str:
    return re.sub(r"\b[A-Z]\b", lambda match: parts.get(match[0], match[0]), pattern)


def spelled_out(form: str) -> str:
    return fill(form, A="co_await task(1)")


def expressions(is_long: bool) -> Iterator[str]:
    conditions = CONDITIONS + MORE_CONDITIONS
    for condition, operand in product(conditions, AWAITS if is_long else AWAITS[:1]):
        yield fill(condition, X=operand)
    for around, condition, operand in product(AROUND if is_long else AROUND[:1], conditions if is_long else CONDITIONS,
                                              OPERANDS):
        yield fill(around, C=fill(condition, X=operand))
    for sequence, earlier, later in product(SEQUENCES, EARLIER, LATER):
        steps = fill(sequence, X=earlier, Y=later)
        yield steps if "co_await" in later else f"co_await task({steps})"


def generated(is_long: bool) -> list[str]:
    return [fill(place, E=expression)
            for expression, place in product(expressions(is_long), PLACES if is_long else SHORT_PLACES)]
