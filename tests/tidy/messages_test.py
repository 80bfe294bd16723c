# SPDX-License-Identifier: Apache-2.0
import unittest

from messages import messages
from tree import Tree

CPP = """// "in a comment"
return Error::not_found("user {} "
                        "does not exist", id);
log::warning("retrying the request", {{"attempt", n}});
app.add_option("--port", port, "Port to listen on");
metrics.counter("requests_total", R"(Requests "served")");
db.one<int>("select id from users");
"""
TSX = """// "in a comment"
const page = <p class="notice large" title="Last update">No traces found</p>;
"""


class MessagesTest(unittest.TestCase):
    def test_lists_each_kind_of_text_but_no_comments_names_sql_or_tests(self) -> None:
        tree = Tree({"skerry/http/a.cc": CPP, "skerry/http/a_test.cc": CPP, "web/src/a.tsx": TSX})
        self.assertEqual(list(map(str, messages(tree))), [
            "skerry/http/a.cc:2: error: user {} does not exist",
            "skerry/http/a.cc:4: log: retrying the request",
            "skerry/http/a.cc:5: help: Port to listen on",
            'skerry/http/a.cc:6: metric: Requests "served"',
            "web/src/a.tsx:2: dashboard: Last update",
            "web/src/a.tsx:2: dashboard: No traces found",
        ])


if __name__ == "__main__":
    unittest.main()
