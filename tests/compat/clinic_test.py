# SPDX-License-Identifier: Apache-2.0
"""Opens what a3eeaaee stored for its project "clinic" with today's programs: clinic_test.py BIN_DIR.

That is unfinished work of each kind, a gateway's document in the registry, and two releases of a compiled program.
"""

import json
import platform
import shutil
import unittest
from pathlib import Path

import running
from released import FOURTH, HERE, ctl, part_like, restore, start, unpack
from running import wait_until


@unittest.skipUnless(platform.machine() == "x86_64", "needs x86-64")  # tidy: allow(skip) the stored program does
class WithEdition(running.EndToEnd):
    EDITION, FROM_BACKUP = "2027", False

    @classmethod
    def setUpClass(cls) -> None:
        data, cls.manifest = unpack(cls, f"{FOURTH}-clinic", cls.EDITION)
        text = (HERE / FOURTH / "clinic/skerry.yaml").read_text(encoding="utf-8")
        project = data.with_name("skerry.yaml")
        project.write_text(text.replace("edition: 2027\n", "") if cls.EDITION == "none" else text, encoding="utf-8")
        shutil.copy(data / "releases/hello/1/hello", data.parent)
        cls.shop = start(cls, project, restore(data) if cls.FROM_BACKUP else data)
        wait_until("the gateway has its document", lambda: cls.shop.request("GET", "/api/events").status == 200)

    def hello_program(self) -> Path:
        """What the only instance of the service hello runs."""
        (pid,) = self.shop.pids("hello").values()
        # Without the variable, a program of that release has the defaults of 0.2.
        self.assertIn(b"SKERRY_EDITION=2027", Path(f"/proc/{pid}/environ").read_bytes().split(b"\0"))
        return Path(f"/proc/{pid}/exe").readlink()

    def test_the_stored_release_runs_and_can_be_rolled_back(self) -> None:
        expected = self.manifest["releases"]
        self.assertEqual(part_like(json.loads(ctl(self.shop, "releases", "hello", "--json")), expected), expected)
        self.assertEqual(self.hello_program(), (self.shop.data / "releases/hello/2/hello").resolve())
        self.assertEqual(self.shop.request("GET", "/hello/Ada").body, b"hello Ada\n")
        ctl(self.shop, "rollback", "hello")
        wait_until("the other release has stopped", lambda: len(self.shop.pids("hello")) == 1)
        self.assertEqual(self.hello_program(), self.shop.project.with_name("hello").resolve())
        self.assertEqual(self.shop.request("GET", "/hello/Ada").body, b"hello Ada\n")

    def test_the_gateways_document_protects_its_route_with_the_stored_key(self) -> None:
        self.assertEqual(self.shop.request("GET", "/hello/staff").status, 401)
        answer = self.shop.request("GET", "/hello/staff", headers={"x-api-key": self.manifest["api_key"]})
        self.assertEqual(answer.body, b"hello staff\n")
        # The document that was written without an edition drew three warnings.
        self.assertEqual("migrated" in ctl(self.shop, "gateway", "--kind", "configuration"), self.EDITION == "none")

    def test_unfinished_work_is_done_once(self) -> None:
        def handled() -> list[str]:
            return self.shop.request("GET", "/api/events").json

        def failed_tasks() -> str:
            return ctl(self.shop, "get", "/api/queues/visits/failed")

        self.assertEqual(handled(), self.manifest["handled"])
        # The clinic starts ill, so the task that was waiting for its time fails too.
        wait_until("the delayed task is taken", lambda: "delayed-task" in failed_tasks())
        self.assertIn("stuck", ctl(self.shop, "saga", "list"))
        self.assertEqual(self.shop.request("PUT", "/api/health", "well").status, 200)
        ctl(self.shop, "dlq", "redrive", "clinic.events", "clinic", "--all")
        ctl(self.shop, "saga", "retry", "stuck-saga")
        token = {"authorization": "Bearer " + (self.shop.data / "dashboard/token").read_text().strip()}
        answer = self.shop.request("POST", "/api/queues/visits/redrive", {"all": True}, token, to="dashboard")
        self.assertEqual(answer.status, 200, answer.body)
        expected = sorted([*self.manifest["handled"], "dead-event", "delayed-task", "failed-task"])
        wait_until("everything is handled", lambda: len(handled()) >= len(expected))
        wait_until("the saga ends", lambda: "completed" in ctl(self.shop, "saga", "list"))
        self.assertEqual(sorted(handled()), expected)


class WithEditionFromBackup(WithEdition):
    FROM_BACKUP = True


class WithoutEdition(WithEdition):
    EDITION = "none"


class WithoutEditionFromBackup(WithEdition):
    EDITION, FROM_BACKUP = "none", True


if __name__ == "__main__":
    running.main()
