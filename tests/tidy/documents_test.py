# SPDX-License-Identifier: Apache-2.0
import unittest

import documents
from tree import Tree


def problems(check, files):
    return [str(problem) for problem in check(Tree(files))]


class TitlesTest(unittest.TestCase):
    def test_a_document_has_one_title(self):
        self.assertEqual(problems(documents.check_titles, {"a.md": "# A\n## B\n```\n# a comment\n```\n"}), [])
        self.assertEqual(problems(documents.check_titles, {"a.md": "# A\n\n# B\n"}),
                         ["a.md:3: 2 titles (# ...): a document has one"])
        self.assertEqual(len(problems(documents.check_titles, {"a.md": "## A\n"})), 1)

    def test_the_architecture_stays_short(self):
        self.assertEqual(len(problems(documents.check_titles, {"ARCHITECTURE.md": "# A\n" + "x\n" * 300})), 1)


class LinksTest(unittest.TestCase):
    def test_links_to_files_folders_headings_and_addresses_pass(self):
        text = ("# My `long` title!\n[b](b.md) [c](../c/) [d](../c/d.cc) [e](https://x.y) [f](#my-long-title)\n"
                "[g](b.md#b-2)\n```\n[x](gone.md)\n```\n`[y](gone.md)`\n")
        files = {"docs/a.md": text, "docs/b.md": "# B 2\n", "c/d.cc": ""}
        self.assertEqual(problems(documents.check_links, files), [])

    def test_dead_links_are_found(self):
        for link in ("gone.md", "../b.md", "b.md#gone", "#gone", "gone/"):
            files = {"docs/a.md": f"# A\n[x]({link})\n", "docs/b.md": "# B\n"}
            self.assertEqual(len(problems(documents.check_links, files)), 1, link)

    def test_a_comment_names_only_pages_that_exist(self) -> None:
        files = {"a.h": "// docs/b.md, https://x.y/docs/c.md\n// docs/gone.md\n", "docs/b.md": "# B\n"}
        self.assertEqual(problems(documents.check_mentioned_pages, files), ["a.h:2: docs/gone.md does not exist"])


class CompiledCodeTest(unittest.TestCase):
    SOURCE = "// licence\nint main() {\n  return 0;\n}\n"
    MARK = "<!-- source: examples/hello/hello.cc -->\n"

    def check(self, block, path="README.md"):
        return problems(documents.check_code_is_compiled, {path: block, "examples/hello/hello.cc": self.SOURCE})

    def test_code_that_stands_in_its_source_passes(self):
        self.assertEqual(
            self.check(self.MARK + "\n```cpp\nint main() {\n  return 0;\n}\n```\n"), [])

    def test_code_may_stand_deeper_in_its_source_with_all_its_lines(self):
        self.assertEqual(self.check(self.MARK + "```cpp\nreturn 0;\n```\n"), [])
        self.assertEqual(len(self.check(self.MARK + "```cpp\nreturn 0;\n}\n```\n")), 1)
        self.assertEqual(len(self.check(self.MARK + "```cpp\nmain() {\n```\n")), 1)

    def test_code_that_differs_from_its_source_is_found(self):
        self.assertEqual(self.check(self.MARK + "```cpp\nint main() {\n  return 1;\n}\n```\n"),
                         ["README.md:2: this code is not in examples/hello/hello.cc"])
        self.assertEqual(len(self.check("<!-- source: examples/gone.cc -->\n```cpp\nint main() {\n```\n")), 1)

    def test_code_without_a_source_is_found_in_the_readme_and_the_guides(self):
        block = self.MARK + "Words between.\n```cpp\nint main() {\n```\n"
        self.assertEqual(len(self.check(block)), 1)
        self.assertEqual(len(self.check(block, "docs/a.md")), 1)
        self.assertEqual(self.check(block, "docs/adr/a.md"), [])

    def test_other_languages_need_no_source(self):
        self.assertEqual(self.check("```sh\nls\n```\n"), [])


class TranslationTest(unittest.TestCase):
    def check(self, commands: str) -> list[str]:
        files = {"README.md": "# A\n```\n$ ./dev run  # starts\n$ ./dev test\n```\n",
                 "README.zh-CN.md": f"# A\n```\n{commands}```\n"}
        found: list[str] = problems(documents.check_translation, files)
        return found

    def test_comments_may_differ(self) -> None:
        self.assertEqual(self.check("$ ./dev run    # 启动\n$ ./dev test\n"), [])

    def test_a_changed_missing_or_added_command_is_found(self) -> None:
        self.assertEqual(self.check("$ ./dev run\n$ ./dev check\n"),
                         ["README.zh-CN.md:4: README.md has `$ ./dev test` in place of `$ ./dev check`"])
        self.assertEqual(len(self.check("$ ./dev run\n")), 1)
        self.assertEqual(len(self.check("$ ./dev run\n$ ./dev test\n$ ./dev lint\n")), 1)


class LimitsTest(unittest.TestCase):
    OPTIONS = ("struct ServerOptions {\n  std::shared_ptr<Tls> tls;\n  /// Of one request.\n"
               "  std::uint64_t max_body_bytes = 1;\n  std::chrono::milliseconds idle_timeout{1};\n};\n")

    def test_a_limit_without_a_comment_is_found(self):
        self.assertEqual(problems(documents.check_limits_are_documented, {"skerry/http/a.h": self.OPTIONS}),
                         ["skerry/http/a.h:5: idle_timeout needs a comment that explains it"])


class SizeTest(unittest.TestCase):
    def test_guides_and_the_written_reference_each_have_a_limit(self):
        files = {"docs/a.md": "a " * 60_000, "docs/reference/b.md": "b " * 20_000, "docs/reference/keys.md": "c",
                 "docs/adr/d.md": "d"}
        self.assertEqual(problems(documents.check_manual_size, files), [])
        for page in ("docs/build/e.md", "docs/reference/e.md"):
            self.assertEqual(len(problems(documents.check_manual_size, files | {page: "e"})), 1, page)


class SampleCapturesTest(unittest.TestCase):
    def check(self, code):
        return problems(documents.check_samples_outlive_set_up, {"README.md": code})

    def test_a_handler_that_captures_everything_by_reference_is_found(self):
        self.assertEqual(len(self.check('app.get("/a/{b}",\n  [&](http::Request request) {});')), 1)
        self.assertEqual(len(self.check('app.subscribe<Paid>("a", [&, id](Paid paid) {});')), 1)

    def test_named_captures_and_lambdas_that_are_awaited_pass(self):
        self.assertEqual(self.check('app.get("/a", [&db] { return db.transaction([&](auto& tx) {}); });'), [])


if __name__ == "__main__":
    unittest.main()
