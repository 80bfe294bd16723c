# SPDX-License-Identifier: Apache-2.0
"""Runs each form of forms.py as GCC and as clang compile it: compare_test.py CHECK GCC CLANG [--long].

A form is wrong if its effects differ. skerry-check-awaits must refuse each of those.
"""

import re
import subprocess
import sys
import tempfile
import unittest
from itertools import batched
from pathlib import Path

import forms

CHECK, GCC, CLANG = sys.argv[1:4]
IS_LONG = "--long" in sys.argv
# GCC stops at its first internal error, and then compiles the rest of that batch again.
GCC_BATCH = 60
CLANG_BATCH = 1000
HEAD = '#include "tests/awaits/effects.h"\n'
FIRST_LINE = 2
ROOT = Path(__file__).resolve().parents[2]


def write_program(source: Path, batch: list[str]) -> None:
    """Each form has one line in the source, and one in the output."""
    variables = "Note note(9); Maybe maybe{&note}; Constructed built(1, 2);"
    functions = [f"Coroutine f{i}(bool c) {{ {variables} {forms.spelled_out(form)} co_return 0; }}\n"
                 for i, form in enumerate(batch)]
    runs = [f'f{i}(false); f{i}(true); std::puts("");\n' for i in range(len(batch))]
    source.write_text("".join([HEAD, *functions, "int main() {\n", *runs, "}\n"]))


def forms_with_errors(batch: list[str], messages: str) -> set[str]:
    lines = re.findall(r"forms\.cc:(\d+):(?:\d+:)? (?:internal compiler )?error", messages)
    return {batch[int(line) - FIRST_LINE] for line in lines}


def effects(source: Path, compiler: list[str], batch: list[str]) -> dict[str, str]:
    """Of the forms that the compiler accepts."""
    write_program(source, batch)
    program = source.with_suffix("")
    built = subprocess.run([*compiler, "-std=c++23", "-w", f"-I{ROOT}", source, "-o", program], text=True,
                           capture_output=True, check=False)
    if built.returncode == 0:
        return dict(zip(batch, subprocess.check_output([program], text=True, timeout=60).splitlines(), strict=True))
    refused = forms_with_errors(batch, built.stderr)
    assert refused and compiler[0] == GCC, built.stderr
    return effects(source, compiler, [form for form in batch if form not in refused])


def all_effects(source: Path, compiler: list[str], every_form: list[str], size: int) -> dict[str, str]:
    return {form: effect for batch in batched(every_form, size, strict=False)
            for form, effect in effects(source, compiler, list(batch)).items()}


class CompareTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        source = Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "forms.cc"
        cls.all = list(dict.fromkeys([*forms.generated(IS_LONG), *forms.SOUND, *forms.FAULTY, *forms.UNSEEN]))
        write_program(source, cls.all)
        checked = subprocess.run([CHECK, source], text=True, capture_output=True, check=False)
        cls.refused = forms_with_errors(cls.all, checked.stderr)
        right = all_effects(source, [CLANG], cls.all, CLANG_BATCH)
        by_gcc = all_effects(source, [GCC], cls.all, GCC_BATCH)
        cls.not_compiled = set(cls.all) - by_gcc.keys()
        cls.wrong = {form for form in by_gcc if by_gcc[form] != right[form]}
        if IS_LONG:
            accepted = [form for form in by_gcc if form not in cls.refused]
            optimised = all_effects(source, [GCC, "-O2"], accepted, GCC_BATCH)
            cls.wrong |= {form for form in optimised if optimised[form] != right[form]}
        print(f"{len(cls.all)} forms: GCC gets {len(cls.wrong)} wrong and cannot compile {len(cls.not_compiled)}; "
              f"the check refuses {len(cls.refused)}")
        for form in sorted({*forms.FAULTY, *forms.UNSEEN} - cls.wrong - cls.not_compiled):
            print("This GCC has fixed:", form)

    def test_no_wrong_form_gets_through(self):
        self.assertEqual(self.wrong - self.refused - set(forms.UNSEEN), set())

    def test_the_known_faults_are_refused(self):
        self.assertEqual(set(forms.FAULTY) - self.refused, set())

    def test_everyday_forms_are_accepted(self):
        self.assertEqual(set(forms.SOUND) & (self.refused | self.wrong | self.not_compiled), set())


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
