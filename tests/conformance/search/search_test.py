# SPDX-License-Identifier: Apache-2.0
"""examples/search with its real model, PostgreSQL and partner, beside the same model in Python."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

ROOT = pathlib.Path(__file__).resolve().parents[3]
if "SEARCH_MODEL" not in os.environ:
    print("skipped: the model is missing; ./dev conformance conformance.search fetches it")
    sys.exit(77)
sys.path[:0] = [str(ROOT / "tests/e2e"), str(ROOT / "build/peers/search")]

import numpy  # noqa: E402
import python_model  # noqa: E402
import running  # noqa: E402
from running import wait_until  # noqa: E402
from standalone import binary  # noqa: E402

PRODUCTS = [json.loads(line) for line in (ROOT / "examples/shop/data/products.jsonl").read_text().splitlines()]
FRYING = "something to fry eggs in"


class Search(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.state = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="skerry-search-")))
        cls.state.chmod(0o711)
        cls.model = shutil.copytree(os.environ["SEARCH_MODEL"], cls.state / "model")
        variables = {f"SEARCH_{name}_PORT": running.free_address().split(":")[1] for name in ("POSTGRES", "PARTNER")}
        variables |= {"SEARCH_STATE": str(cls.state), "SEARCH_MODEL": str(cls.model)}
        cls.dev = cls.enterClassContext(running.Process(
            [ROOT / "examples/search/start.sh", binary("skerry"), "dev", "--ports", "auto"], cls.state / "log",
            env=running.clean_environment() | variables))
        cls.addClassCleanup(cls.dev.stop)
        cls.dev.wait_for("ready in ")
        cls.endpoints = json.loads((cls.state / "platform/endpoints.json").read_text())

    def setUp(self):
        self.dev.wait_until("all products are indexed", lambda: sum(self.indexed()) == len(PRODUCTS))
        self.dev.wait_until("all shards answer", lambda: self.search("tea").json.get("partial") is False)

    def files(self):
        return sorted(self.state.glob("platform/services/index/slot-*/*.db"))

    def indexed(self):
        for file in self.files():
            with contextlib.closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True)) as database:
                yield database.execute("select count(*) from vectors where length(vector) > 0").fetchone()[0]

    def call(self, method, path, body=None):
        return running.request(self.endpoints["gateway"], method, path, body)

    def search(self, text, **more):
        return self.call("GET", "/api/search?" + urllib.parse.urlencode({"q": text, **more}))

    def names(self, text):
        return [one["name"] for one in self.search(text).json["products"]]

    def instances(self, service):
        return running.request(self.endpoints["dashboard"], "GET", f"/api/project/services/{service}").json["instances"]

    def ctl(self, *words):
        return subprocess.run([binary("skerry"), "ctl", *words, "--data", self.state / "platform"],
                              env=running.clean_environment(), capture_output=True, check=False).returncode

    def test_batched_embeddings_are_those_of_python(self):
        texts = [one["name"] for one in PRODUCTS[:60]] + [
            "", "Cr\u00e8me BR\u00dbL\u00c9E\u2019s", "\u7eff\u8336 \ud55c\uad6d\uc5b4", "a\u00a0b\u200bc\x01\td",
            "\U0001f375 5\u20ac $5", "Stra\u00dfe \u0130 \u0401\u0436", "x" * 101, "word " * 400]
        url = "http://" + self.instances("embed")[0]["registration"]["address"]
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            answers = list(pool.map(
                lambda text: running.request(url, "POST", "/search.v1.EmbedService/Embed", {"text": text}), texts))
        for text, answer in zip(texts, answers, strict=True):
            numpy.testing.assert_allclose(answer.json["values"], python_model.embed(text), atol=1e-4, err_msg=text)

    def test_the_shards_find_what_an_exact_search_does(self):
        self.assertGreater(min(self.indexed()), 0.45 * len(PRODUCTS))
        vectors = numpy.array([python_model.embed(one["name"]) for one in PRODUCTS])
        for text in (FRYING, "keeps my feet warm", "a present for a toddler", "listen to music"):
            exact = {PRODUCTS[at]["name"] for at in numpy.argsort(vectors @ python_model.embed(text))[-10:]}
            self.assertGreaterEqual(sum(name in exact for name in self.names(text)), 9, text)
        self.assertIn(b"Frying Pan", self.call("GET", "/?q=" + urllib.parse.quote(FRYING)).body)

    def test_events_keep_the_index_current_across_a_crash(self):
        for slot, name, text in ((0, "Acoustic violin with bow", "fiddle"), (1, "Mountain bicycle", "mountain bike")):
            os.kill(self.instances("index")[slot]["pid"], signal.SIGKILL)
            saved = self.call("POST", "/api/products", {"sku": "NEW", "name": name, "price_cents": 1})
            self.assertEqual(saved.status, 204)
            wait_until("all shards answer", lambda: self.search("tea").json.get("partial") is False)
            wait_until(name, lambda name=name, text=text: name in self.names(text))
        self.assertEqual(self.call("DELETE", "/api/products/NEW").status, 204)
        wait_until("another takes its place", lambda: sum(self.indexed()) == len(PRODUCTS))
        self.assertNotIn(name, self.names(text))

    def test_a_damaged_shard_leaves_partial_results_until_it_is_rebuilt(self):
        self.assertEqual(self.ctl("stop", "index"), 0)
        self.assertEqual(self.search(FRYING).status, 503)
        damaged = self.files()[1]
        with contextlib.closing(sqlite3.connect(damaged)) as database, database:
            database.execute("update vectors set vector = x'00'")
        self.ctl("start", "index")
        self.dev.wait_for("rebuild the index")
        wait_until("one shard answers", lambda: self.search(FRYING).json.get("partial"))
        self.assertEqual(len(self.names(FRYING)), 10)
        self.assertEqual(self.ctl("stop", "index"), 0)
        shutil.rmtree(damaged.parent)
        self.assertEqual(self.ctl("start", "index"), 0)
        admin = "http://" + self.instances("catalogue")[0]["registration"]["admin_address"]
        self.assertEqual(running.request(admin, "POST", "/reindex").status, 204)
        self.setUp()

    def test_a_damaged_model_is_refused_and_the_old_one_serves(self):
        admin = "http://" + self.instances("embed")[0]["registration"]["admin_address"]
        before = self.names(FRYING)
        os.truncate(self.model / "onnx/model.onnx", 1_000_000)
        self.assertIn(b"model.onnx", running.request(admin, "POST", "/resources/model/reload").body)
        self.assertEqual(self.names(FRYING), before)
        shutil.copytree(os.environ["SEARCH_MODEL"], self.model, dirs_exist_ok=True)
        self.assertEqual(running.request(admin, "POST", "/resources/model/reload").json["version"], 2)

    def test_only_other_currencies_need_the_partner(self):
        euros, dollars = (self.search(FRYING, currency=name).json["products"][0] for name in ("EUR", "USD"))
        self.assertAlmostEqual(dollars["price_cents"], 1.25 * euros["price_cents"], delta=1)
        self.assertEqual([self.search(FRYING, currency="ABC").status, self.search("").status], [400, 400])
        self.ctl("stop", "partner")
        self.addCleanup(self.ctl, "start", "partner")
        self.assertEqual([self.search(FRYING, currency=name).status for name in ("EUR", "USD")], [200, 503])


if __name__ == "__main__":
    running.main()
