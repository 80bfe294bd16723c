# SPDX-License-Identifier: Apache-2.0
import unittest

import layers
from tree import Tree


def problems(check, files):
    return [str(problem) for problem in check(Tree(files))]


class LayersTest(unittest.TestCase):
    def upward(self, source, target):
        files = {source: f'#include "{target}"\n', target: "#pragma once\n"}
        return problems(layers.check_layers, files)

    def test_a_folder_may_include_what_is_below_it(self):
        for source, target in [
            ("skerry/http/a.cc", "skerry/net/b.h"),
            ("skerry/grpc/a.cc", "skerry/base/b.h"),
            ("skerry/etcd/a.cc", "skerry/grpc/b.h"),
            ("skerry/saga/a.cc", "skerry/events/b.h"),
            ("skerry/service/a.cc", "skerry/discovery/b.h"),
            ("skerry/sim/a.cc", "skerry/net/b.h"),
            ("skerry/http/a_test.cc", "skerry/sim/b.h"),
            ("platform/collector/a.cc", "platform/settings/b.h"),
            ("platform/gateway/a.cc", "skerry/service/b.h"),
            ("cmd/skerry/a.cc", "platform/gateway/b.h"),
            ("platform/supervisor/a.cc", "platform/project/b.h"),
            ("platform/sidecar/a.cc", "skerry/service/b.h"),
            ("examples/shop/a.cc", "skerry/service/b.h"),
            ("skerry/http/a_test.cc", "tests/fixtures/b.h"),
        ]:
            self.assertEqual(self.upward(source, target), [], f"{source} > {target}")

    def test_a_folder_may_not_include_what_is_above_or_beside_it(self):
        for source, target in [
            ("cmd/skerry/a.cc", "skerry/service/b.h"),
            ("platform/supervisor/a.cc", "skerry/service/b.h"),
            ("platform/project/a.cc", "platform/supervisor/b.h"),
            ("platform/gateway/a.cc", "platform/project/b.h"),
            ("skerry/service/a.cc", "skerry/testing/b.h"),
            ("platform/gateway/a.cc", "skerry/testing/b.h"),
            ("skerry/base/a.cc", "skerry/async/b.h"),
            ("skerry/net/a.h", "skerry/http/b.h"),
            ("skerry/net/a_test.cc", "skerry/http/b.h"),
            ("skerry/etcd/a.cc", "skerry/kafka/b.h"),
            ("skerry/config/a.cc", "skerry/discovery/b.h"),
            ("skerry/events/a.cc", "skerry/saga/b.h"),
            ("skerry/http/a.cc", "skerry/sim/b.h"),
            ("skerry/sim/a.cc", "skerry/http/b.h"),
            ("skerry/http/a.cc", "platform/gateway/b.h"),
            ("skerry/novel/a.cc", "skerry/base/b.h"),
            ("platform/gateway/a.cc", "platform/etcd/b.h"),
            ("platform/settings/a.cc", "platform/collector/b.h"),
            ("platform/novel/a.cc", "skerry/base/b.h"),
            ("platform/gateway/a.cc", "skerry/sim/b.h"),
            ("platform/gateway/a.cc", "cmd/skerry/b.h"),
            ("examples/shop/a.cc", "platform/etcd/b.h"),
            ("skerry/http/a.cc", "tests/fixtures/b.h"),
        ]:
            self.assertEqual(len(self.upward(source, target)), 1, f"{source} > {target}")

    def test_a_module_of_the_platform_may_include_only_those_listed_before_it(self) -> None:
        names = list(layers.PLATFORM)
        for index, name in enumerate(names):
            self.assertLessEqual(layers.PLATFORM[name], set(names[:index]), name)

    def test_the_problem_names_file_line_and_reason(self):
        files = {"skerry/net/a.cc": '\n#include <map>\n  #  include "skerry/http/b.h"\n', "skerry/http/b.h": ""}
        self.assertEqual(problems(layers.check_layers, files),
                         ['skerry/net/a.cc:3: #include "skerry/http/b.h": skerry/net is not above skerry/http'])

    def test_includes_are_written_from_the_root(self):
        files = {"skerry/net/a.cc": '#include "b.h"\n', "skerry/net/b.h": ""}
        self.assertIn('write the path from the root, "skerry/net/b.h"', problems(layers.check_layers, files)[0])

    def test_an_included_file_exists_or_is_generated(self):
        files = {"skerry/net/a.cc": '#include "skerry/net/gone.h"\n#include "skerry/net/made.pb.h"\n'}
        self.assertEqual(problems(layers.check_layers, files),
                         ['skerry/net/a.cc:1: #include "skerry/net/gone.h": there is no such file'])


class FolderCyclesTest(unittest.TestCase):
    def cycles(self, includes: dict[str, str], module: str = "platform/m") -> list[str]:
        files = {f"{module}/{path}": f'#include "{module}/{target}"\n' for path, target in includes.items()}
        return sorted(str(problem) for problem in layers.check_folder_cycles(Tree(files)))

    def test_two_folders_may_not_include_each_other(self) -> None:
        for module in ("platform/m", "skerry/m", "cmd/skerry"):
            self.assertEqual(self.cycles({"a/x.cc": "b/y.h", "b/z.h": "a/x.h"}, module), [
                f'{module}/a/x.cc:1: #include "{module}/b/y.h": these folders form a cycle: a > b > a',
                f'{module}/b/z.h:1: #include "{module}/a/x.h": these folders form a cycle: b > a > b'])

    def test_a_longer_cycle_is_reported_without_the_folders_that_only_use_it(self) -> None:
        found = self.cycles({"a/x.cc": "b/x.h", "b/x.cc": "c/x.h", "c/x.cc": "a/x.h", "d/x.cc": "a/x.h"})
        self.assertEqual([problem.rpartition(": ")[2] for problem in found],
                         ["a > b > c > a", "b > c > a > b", "c > a > b > c"])

    def test_two_ways_to_one_folder_are_no_cycle(self) -> None:
        self.assertEqual(self.cycles({"a/x.cc": "b/x.h", "a/y.cc": "c/x.h", "b/x.cc": "c/x.h", "c/x.cc": "c/x.h"}), [])

    def test_the_rule_holds_at_every_depth(self) -> None:
        self.assertEqual(len(self.cycles({"a/p/x.cc": "a/q/x.h", "a/q/x.cc": "a/p/x.h"})), 2)

    def test_a_folder_answers_for_its_subfolders(self) -> None:
        self.assertEqual(len(self.cycles({"a/p/x.cc": "b/x.h", "b/r/x.cc": "a/q/x.h"})), 2)

    def test_the_files_above_a_folder_and_internal_may_use_it_and_be_used_by_it(self) -> None:
        for above in ("", "a/", "internal/"):
            self.assertEqual(self.cycles({f"{above}x.cc": "a/p/x.h", "a/p/x.cc": f"{above}x.h"}), [], above)

    def test_tests_close_no_cycle(self) -> None:
        self.assertEqual(self.cycles({"a/x.cc": "b/x.h", "b/x_test.cc": "a/x.h", "b/x_fuzzer.cc": "a/x.h"}), [])


class ConfinedLibrariesTest(unittest.TestCase):
    def test_a_library_is_included_by_the_folder_that_wraps_it(self):
        files = {"skerry/net/a.cc": "#include <boost/asio/ip/tcp.hpp>\n",
                 "skerry/http/a_test.cc": "#include <nghttp2/nghttp2.h>\n"}
        self.assertEqual(problems(layers.check_confined_libraries, files), [])

    def test_a_library_is_included_by_no_other_folder(self):
        files = {"skerry/http/a.cc": "#include <boost/asio/ip/tcp.hpp>\n",
                 "platform/etcd/b.cc": "#include <sqlite3.h>\n"}
        self.assertEqual(len(problems(layers.check_confined_libraries, files)), 2)

    def test_an_exception_needs_a_reason(self):
        line = "#include <nghttp2/nghttp2.h>  // tidy: allow(confined)"
        check, path = layers.check_confined_libraries, "skerry/grpc/a.cc"
        self.assertEqual(len(problems(check, {path: line + "\n"})), 1)
        self.assertEqual(problems(check, {path: line + " its error codes\n"}), [])

    def test_no_source_of_a_service_reaches_a_confined_header(self):
        files = {"examples/hello/a.cc": '#include "skerry/service/service.h"\n',
                 "skerry/service/service.h": '#include "skerry/net/stream.h"\n',
                 "skerry/net/stream.h": "#include <boost/asio/ip/tcp.hpp>\n"}
        found = problems(layers.check_confined_libraries, files)
        self.assertEqual(len(found), 2)
        self.assertIn("by examples/hello/a.cc > skerry/service/service.h > skerry/net/stream.h", found[0])


class UnusedHeadersTest(unittest.TestCase):
    def test_a_header_that_nobody_includes_is_found(self):
        files = {"skerry/net/a.h": "", "skerry/net/b.h": "", "skerry/net/a.cc": '#include "skerry/net/a.h"\n'}
        self.assertEqual(problems(layers.check_headers_are_used, files),
                         ["skerry/net/b.h:1: no file includes this header"])


if __name__ == "__main__":
    unittest.main()
