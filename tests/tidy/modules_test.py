# SPDX-License-Identifier: Apache-2.0
import unittest

import modules
from tree import Tree


def include_problems(source: str, target: str, text: str = "") -> list[str]:
    tree = Tree({source: f'#include "{target}"\n', target: text})
    return [problem.text for problem in modules.check_visibility(tree)]


class VisibilityTest(unittest.TestCase):
    def test_accepts_allowed_includes(self) -> None:
        for source, target in [
            ("examples/shop/a.cc", "skerry/http/b.h"),
            ("skerry/http/a.h", "skerry/http/internal/b.h"),
            ("skerry/grpc/a.cc", "skerry/http/internal/b.h"),
            ("skerry/http/a.cc", "skerry/http/http2/b.h"),
            ("skerry/http/server/a.h", "skerry/http/http2/b.h"),
            ("skerry/grpc/a_test.cc", "skerry/http/testing/b.h"),
            ("tests/conformance/a.cc", "skerry/http/http2/b.h"),
        ]:
            self.assertEqual(include_problems(source, target), [], f"{source} > {target}")

    def test_rejects_each_kind_of_forbidden_include(self) -> None:
        for source, target, reason in [
            ("skerry/grpc/a.cc", "skerry/http/http2/b.h", "private to its module"),
            ("skerry/grpc/a_test.cc", "skerry/http/http2/b.h", "private to its module"),
            ("cmd/skerry/a.cc", "platform/kafka/log/b.h", "private to its module"),
            ("platform/kafka/a.cc", "skerry/kafka/consumer/b.h", "private to its module"),
            ("skerry/http/a.h", "skerry/http/http2/b.h", "cannot include a private one"),
            ("skerry/http/internal/a.h", "skerry/http/http2/b.h", "cannot include a private one"),
            ("examples/shop/a.cc", "skerry/http/internal/b.h", "public headers only"),
            ("skerry/http/a.cc", "skerry/http/testing/b.h", "only tests"),
        ]:
            self.assertIn(reason, " ".join(include_problems(source, target)), f"{source} > {target}")

    def test_rejects_internal_headers_and_test_support_in_the_public_folder(self) -> None:
        tree = Tree({"skerry/http/a.h": "// Internal to http/.\n#pragma once\n", "skerry/http/b_test_util.h": "",
                     "skerry/http/latest.h": "", "skerry/http/testing/fake_server.h": "",
                     "skerry/testing/test_service.h": ""})
        self.assertEqual([problem.path for problem in modules.check_public_headers(tree)],
                         ["skerry/http/a.h", "skerry/http/b_test_util.h"])


class WholeClassesTest(unittest.TestCase):
    def problems(self, line: str, namespace: str = "skerry::http") -> list[str]:
        tree = Tree({"skerry/http/a.cc": "namespace skerry::http {\nvoid Session::read() {}\n}\n",
                     "skerry/http/b.cc": f"namespace {namespace} {{\n{line}\n}}\n"})
        return [str(problem) for problem in modules.check_whole_classes(tree)]

    def test_finds_members_in_a_second_source(self) -> None:
        for line in ("Task<std::string> Session::write() {}", "Session::~Session() = default;",
                     "Session& Session::operator=(Session&&) = default;", "Frame::Kind Session::kind() const {}"):
            self.assertEqual(self.problems(line), [
                "skerry/http/b.cc:2: Session also has members in skerry/http/a.cc; keep a class in one source"], line)

    def test_ignores_calls_nested_classes_and_other_namespaces(self) -> None:
        for line in ("  Session::make();", "const auto kOne = Session::make();", "void Session::Stream::close() {}"):
            self.assertEqual(self.problems(line), [], line)
        self.assertEqual(self.problems("void Session::write() {}", "skerry::etcd"), [])


if __name__ == "__main__":
    unittest.main()
