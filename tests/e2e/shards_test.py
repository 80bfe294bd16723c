# SPDX-License-Identifier: Apache-2.0
"""Slots, leaders, the control worker and --describe, on shard/main.cc."""

import concurrent.futures
import json
import os
import shutil
import signal
import subprocess
import time
import urllib.request

import running
from projects import Project, script
from running import wait_until
from standalone import Standalone, binary, environment

# Longer than the leases of a registration, a leader and the job.
LEASES_SECONDS = 12
KEYS = [f"key{number}" for number in range(30)]


class Leases(Standalone):
    def setUp(self):
        super().setUp()
        self.hold = self.folder / "hold"
        address = running.free_address()
        self.etcd = self.start(binary("skerry"), "etcd", "--listen", address, "--data", str(self.folder / "etcd"))
        self.registry = f"http://{address}"
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(1))
        self.addCleanup(self.hold.unlink, missing_ok=True)

    def launch(self, *options, **variables):
        address, admin = running.free_address(), running.free_address()
        usual = {"SHARD_HOLD": str(self.hold), "SHARD_KEYS": "false"}
        one = self.start(binary("e2e-shard"), "--listen", address, "--admin", admin, "--etcd", self.registry,
                         "--workers", "1", *options, **(usual | variables))
        one.url, one.admin = f"http://{address}", f"http://{admin}"
        one.wait_for('"registered"')
        return one

    def etcdctl(self, *words):
        return subprocess.check_output(["etcdctl", "--endpoints", self.registry, *words], env=environment())

    def entries(self):
        listed = self.etcdctl("get", "--prefix", "/skerry/services/", "--print-value-only")
        return [json.loads(line) for line in listed.splitlines()]

    def test_a_busy_worker_costs_no_lease_and_no_probe(self):
        leader = self.launch("--job")
        leader.wait_for("sweeping")
        other = self.launch()
        self.hold.touch()
        wait_until("the job is held", lambda: leader.output().count("job begins") > leader.output().count("job ends"))
        ended = leader.output().count("job ends")
        for _ in range(LEASES_SECONDS):
            self.assertTrue(leader.ready())
            self.assertEqual(len(self.entries()), 2)
            time.sleep(1)  # tidy: allow(sleep) outlasts the leases
        self.assertNotIn("sweeping", other.output())
        self.hold.unlink()
        wait_until("the job ends", lambda: leader.output().count("job ends") > ended)
        self.assertNotRegex(leader.output(), "job was cancelled|job failed|swept")

    def test_a_worker_that_hangs_still_fails_the_probes(self):
        one = self.launch("--hang-timeout", "3s")
        self.hold.touch()
        self.pool.submit(one.get, "/hold")
        wait_until("it gets no calls", lambda: [entry["weight"] for entry in self.entries()] == [0])
        with self.assertRaises(TimeoutError):
            urllib.request.urlopen(one.admin + "/health", timeout=1)
        self.hold.unlink()
        wait_until("it gets calls", lambda: [entry["weight"] for entry in self.entries()] == [1])
        self.assertTrue(one.ready())

    def test_a_stopping_leader_keeps_its_role_until_its_work_ends(self):
        leader = self.launch()
        leader.wait_for("sweeping")
        other = self.launch()
        self.hold.touch()
        leader.send_signal(signal.SIGTERM)
        time.sleep(LEASES_SECONDS)  # tidy: allow(sleep) outlasts the lease
        self.assertNotIn("sweeping", other.output())
        self.hold.unlink()
        other.wait_for("sweeping")
        self.assertEqual(leader.wait(), 0)

    def test_a_leader_without_etcd_stops_and_is_elected_again(self):
        leader = self.launch()
        leader.wait_for("sweeping")
        running.suspend(self.etcd.pid)
        leader.wait_for("swept")
        self.etcd.send_signal(signal.SIGCONT)
        wait_until("it leads again", lambda: leader.output().count("sweeping") == 2)

    def test_a_deleted_key_ends_the_term_and_the_token_still_grows(self):
        leader = self.launch()
        leader.wait_for("sweeping")
        self.etcdctl("del", "--prefix", "/skerry/leaders/")
        first, second = leader.wait_for(r'(?s)"token":(\d+).*swept.*"token":(\d+)').groups()
        self.assertLess(int(first), int(second))

    def test_mistakes_stop_the_start(self):
        self.launch(SHARD_KEYS="true")
        for variables, message in (({"SKERRY_ETCD": self.registry}, "another instance uses"),
                                   ({"SKERRY_SLOT": "2", "SKERRY_SLOTS": "2"}, "SKERRY_SLOT is '2'"),
                                   ({"SHARD_KEYS": "false"}, "holds its election in etcd")):
            refused = self.start(binary("e2e-shard"), **variables)
            self.assertEqual(refused.wait(), 2)
            self.assertIn(message, refused.output())

    def test_another_number_of_slots_needs_a_confirmation(self):
        self.assertEqual(self.launch(SHARD_KEYS="true", SHARD_MARK="true").stop(), 0)
        two = {"SHARD_KEYS": "true", "SHARD_MARK": "true", "SKERRY_SLOT": "0", "SKERRY_SLOTS": "2"}
        refused = self.start(binary("e2e-shard"), SKERRY_ETCD=self.registry, **two)
        self.assertNotEqual(refused.wait(), 0)
        self.assertIn("the number of slots changes from 1 to 2", refused.output())
        self.assertEqual([path.name for path in self.folder.rglob("opened-as-*")], ["opened-as-one-of-1"])
        self.assertEqual(self.launch(SKERRY_CONFIRMED_SLOTS="2", **two).stop(), 0)
        self.launch(**two)

    def test_no_instance_serves_from_a_temporary_directory(self):
        refused = self.start(binary("e2e-shard"), "--etcd", self.registry, "--own-describe", "--describe")
        self.assertEqual(refused.wait(), 2)
        self.assertIn("rename your own flag", refused.output())
        self.launch(SHARD_KEYS="true")
        late = self.launch()
        self.pool.submit(running.request, late.url, "GET", "/late-slot")
        self.assertEqual(late.wait(), -signal.SIGABRT)
        self.assertIn("another instance uses", late.output())


class Slots(Project):
    def save_shard(self, *others, **entry):
        self.save({"name": "shard", "program": binary("e2e-shard"), **entry}, *others,
                  gateway={"routes": [{"path_prefix": "/shard", "service": "shard"}]})

    def launch(self, *others, **entry):
        self.save_shard(*others, **entry)
        self.start("run", data=self.folder / "data")

    def fill(self):
        wait_until("all slots answer", lambda: self.dev.request("GET", "/shard/count/all").status == 200)
        for key in KEYS:
            self.assertEqual(self.dev.request("PUT", f"/shard/keys/{key}").status, 204)
        return self.dev.request("GET", "/shard/count/all").json

    def hashed(self):
        return {key: self.dev.request("GET", "/shard/slot", headers={"x-key": key}).json for key in KEYS}

    def check(self, *options):
        return subprocess.run([binary("skerry"), "check", *options], cwd=self.folder, env=environment(),
                              capture_output=True, text=True, check=False)

    def test_keys_stay_in_their_slots_through_a_crash_a_restart_and_a_release(self):
        self.launch(slots=3)
        counts = self.fill()
        self.assertEqual((len(counts), sum(counts.values())), (3, len(KEYS)))
        stored = {path.name: int(path.parent.name[-1]) for path in self.folder.glob("data/services/shard/slot-*/k*")}
        self.ctl("services", "balance", "shard", "consistent_hash", "--hash-header", "x-key")
        newer = shutil.copy(binary("e2e-shard"), self.folder / "newer")
        with open(newer, "ab") as file:
            file.write(b"\0")
        for change in (lambda: os.kill(min(self.pids("shard")), signal.SIGKILL), lambda: self.ctl("restart", "shard"),
                       lambda: self.ctl("release", "shard", str(newer), "--step-duration", "0s")):
            change()
            wait_until("the gateway finds each key", lambda: self.hashed() == stored)
            wait_until("all are there", lambda: self.dev.request("GET", "/shard/count/all").json == counts)
        self.assertIn("`slots`", self.ctl("scale", "shard", "4", code=2))
        self.save_shard(slots=2)
        self.dev.process.wait_for("the number of slots of shard changes from 3 to 2")
        subprocess.run([binary("skerry"), "confirm", "--data", self.dev.data], capture_output=True, check=True)
        wait_until("two are left", lambda: set(self.dev.request("GET", "/shard/count/all").json) == {"0", "1"})

    def test_a_slot_that_does_not_answer_leaves_a_partial_result(self):
        self.launch(slots=2)
        counts = self.fill()
        first, second = self.service("shard")["instances"]
        url = "http://" + first["registration"]["address"]
        running.suspend(second["pid"])
        self.addCleanup(running.resume, second["pid"])
        self.assertEqual(running.request(url, "GET", "/shard/count/some").json, {"0": counts["0"]})
        self.dev.process.wait_for("a result is partial.*slot 1 of shard")
        self.assertIn(running.request(url, "GET", "/shard/count/all").status, (503, 504))

    def test_a_lost_directory_stops_the_next_start(self):
        self.launch(slots=2)
        self.fill()
        wait_until("it is known", (self.folder / "data/services/shard/slot-1/.skerry-id").exists)
        self.dev.process.stop()
        shutil.rmtree(self.folder / "data/services/shard/slot-1")
        with self.assertRaisesRegex(AssertionError, "the folder of slot 1 of shard .* is missing"):
            self.start("run", data=self.folder / "data")

    def test_a_command_gets_its_slot_and_directory(self):
        command = 'echo $SKERRY_SLOT/$SKERRY_SLOTS > "$SKERRY_SLOT_DATA/own"; exec sleep 1000'
        self.launch(script("plain", command, slots=2), slots=1)
        wait_until("both have written", lambda: [path.read_text() for path in sorted(
            self.folder.glob("data/services/plain/slot-*/own"))] == ["0/2\n", "1/2\n"])

    def test_a_relative_data_directory_is_below_the_working_directory(self):
        (self.folder / "work").mkdir()
        self.launch(slots=1, working_directory="work", env={"SKERRY_DATA": "state"})
        self.fill()
        self.assertTrue((self.folder / "work/state/slot-0/key0").exists())

    def test_a_release_is_refused_if_the_program_says_that_it_would_not_start(self):
        self.launch(program=binary("hello"), restart_order="start_first", env={"SHARD_JOB": "maybe"})
        before = self.pids("shard")
        self.assertIn("would not start", self.ctl("release", "shard", binary("e2e-shard"), code=1))
        self.assertEqual(self.pids("shard"), before)

    def test_a_release_in_place_finds_a_missing_library_first(self):
        self.launch(slots=1)
        before = self.pids("shard")
        broken = self.folder / "broken"
        shutil.copy(binary("e2e-shard"), broken)
        broken.write_bytes(broken.read_bytes().replace(b"libm.so.6", b"libX.so.6"))
        self.assertIn("libX.so.6", self.ctl("release", "shard", str(broken), code=1))
        self.assertEqual(self.pids("shard"), before)

    def test_a_program_with_the_code_for_jobs_sleeps_unless_it_has_one(self):
        scale = {"idle_timeout": "1s", "window": "1s"}
        self.launch(scale=scale, env={"SHARD_KEYS": "false", "SHARD_START_HOOK": "true"})
        self.dev.request("GET", "/shard/wake")
        wait_until("it sleeps", lambda: self.service("shard")["state"] == "sleeping")
        self.save_shard(scale=scale, env={"SHARD_KEYS": "false", "SHARD_JOB": "true"})
        self.dev.process.wait_for("job ends")
        self.wait_for("shard", desired_reason="it has recurring jobs, so one instance stays awake")

    def test_a_job_that_a_start_hook_adds_keeps_the_program_awake(self):
        self.launch(scale={"idle_timeout": "1s", "window": "1s"},
                    env={"SHARD_KEYS": "false", "SHARD_START_HOOK": "true", "SHARD_LATE_JOB": "true"})
        self.dev.process.wait_for("late job runs")
        before = self.pids("shard")
        wait_until("eight runs", lambda: self.dev.process.output().count("late job runs") >= 8)
        self.assertEqual(self.pids("shard"), before)

    def test_check_compares_the_description_with_the_file(self):
        shown = subprocess.run([binary("e2e-shard"), "--describe", "--job"], cwd=self.folder, env=environment(),
                               capture_output=True, check=True)
        own = json.loads(shown.stdout)
        self.assertEqual([own[key] for key in ("skerry_description", "jobs", "calls", "slot", "migrations")],
                         [1, ["held"], ["shard"], True, False])
        self.assertIn("GET /hold", own["routes"])
        self.assertEqual(list(self.folder.iterdir()), [])
        for entry, message in (({}, "add the key `slots`"), ({"slots": 2, "instances": 2}, "conflicts with `slots`"),
                               ({"slots": 2, "restart_order": "start_first"}, "cannot share a slot"),
                               ({"slots": 2, "env": {"SKERRY_DATABASE": "postgress://db", "SHARD_JOB": "1"}},
                                "unsupported database URL"),
                               ({"slots": 2, "env": {"SHARD_JOB": "maybe"}}, "it would not start")):
            self.save_shard(**entry)
            checked = self.check("--programs")
            self.assertEqual(checked.returncode, 2)
            self.assertIn(message, checked.stderr)
        self.save_shard(slots=2)
        self.assertEqual(self.check("--programs").stdout, "skerry.yaml is valid\n")


if __name__ == "__main__":
    running.main()
