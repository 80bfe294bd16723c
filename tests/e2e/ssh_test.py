# SPDX-License-Identifier: Apache-2.0
"""`skerry ctl release --ssh`, and the commands of the pages "One server" and "Three servers"."""

import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess

from alerting import MockReceiver
from logins import Logins, write_script
from running import LIMIT_SECONDS, ROOT, EndToEnd, Running, free_address, main, wait_until
from several_hosts import ADDRESSES, AT_ONCE, TOKEN, VARIABLES, WEB, SeveralHosts
from standalone import Standalone, binary, environment

QUICK = ("--fast-enough", "5s", "--step-duration", "200ms")


class OverSsh(SeveralHosts):
    def setUp(self):
        super().setUp()
        self.project |= {"services": [WEB], "gateway": {"routes": [{"path_prefix": "/web", "service": "web"}]}}
        self.logins = self.enterContext(Logins(self.folder / "logins"))
        self.hosts = {name: self.host(name) for name in "ab"}
        for name, host in self.hosts.items():
            self.logins.install(name, "skerry", f"printf a-title; SKERRY_DASHBOARD_TOKEN={TOKEN[::-1]} "
                                                f'exec {binary("skerry")} "$@" --data {host.data}')
            self.logins.bring_up(name)
        self.code = self.folder / "code"
        self.code.mkdir()
        shutil.copy(ROOT / "tests/e2e/supervised/app.py", self.code)
        self.set_version("two")

    def set_version(self, name):
        (self.code / "version").write_text(name)

    def versions(self):
        folders = (host.request("GET", "/web").json["folder"] for host in self.hosts.values())
        return [pathlib.Path(one, "version").read_text() if "releases" in one else "one" for one in folders]

    def begin(self, *words, hosts="a,b"):
        return self.start(binary("skerry"), "ctl", *map(str, words), "--ssh", hosts, PATH=self.logins.path,
                          USER="deploy", TMPDIR=str(self.folder))

    def run_ctl(self, *words, code=0, hosts="a,b"):
        command = self.begin(*words, hosts=hosts)
        self.assertEqual(command.wait(3 * LIMIT_SECONDS), code, command.output())
        return command.output()

    def numbers(self, name):
        return [one["number"] for one in self.hosts[name].api("/api/project/services/web/releases")["releases"]]

    def assert_nothing_is_left(self):
        self.assertEqual([*self.folder.glob("skerry-release-*"), *self.folder.glob("?/data/incoming.*")], [])

    def test_the_first_host_runs_the_canary_and_the_others_follow(self):
        release = ("release", "web", self.code, "--env", "MOTTO=$(exit); 'x'", *QUICK)
        said = self.run_ctl(*release)
        self.assertEqual(re.findall(r"(.): release 2 gets (\w+)", said),
                         [("a", "10"), ("a", "50"), ("a", "all"), ("b", "all")])
        self.assertRegex(said, r"\na runs the new version \(release 2, checksum \w+\)\nb runs the new version")
        self.assertEqual(self.versions(), ["two", "two"])
        self.assertEqual(self.hosts["b"].request("GET", "/web/env").json["MOTTO"], "$(exit); 'x'")
        self.assertIn("deploy (skerry ctl)", self.hosts["b"].ctl("releases"))
        self.assertIn("runs already", self.run_ctl(*release))
        self.assertEqual(self.numbers("a"), [2, 1])

        self.set_version("three")
        said = self.run_ctl("release", "web", self.code, *AT_ONCE, hosts="b")
        self.assertIn("b: sending 1 of 2 files", said)
        self.assertIn("the system also has a, which --ssh does not name", said)
        self.assertIn("warning: the system also has a", self.run_ctl("release", "web", self.code, "--json", hosts="b"))
        self.assertEqual(self.versions(), ["two", "three"])
        self.run_ctl("rollback", "web")
        self.assertEqual(self.versions(), ["two", "two"])
        states = json.loads(self.run_ctl("rollback", "web", "--json"))
        self.assertEqual([(one["ssh"], one["state"]) for one in states], [(name, "runs release 1") for name in "ab"])
        self.assertEqual(self.versions(), ["one", "one"])
        self.assert_nothing_is_left()

    def test_a_failure_on_a_later_host_returns_all(self):
        write_script(self.folder / "smoke", 'echo no database here; [ "$SKERRY_HOST_ADDRESS" != 127.0.0.3 ]')
        said = self.run_ctl("release", "web", self.code, "--smoke-test", self.folder / "smoke", *AT_ONCE, code=1)
        self.assertIn("a: release 2 is current", said)
        self.assertIn("b: release 2 of web was rolled back: its smoke test exited with code 1", said)
        self.assertIn("b:     no database here", said)
        self.assertRegex(said, r"\na runs the old version.*\nb runs the old version")
        self.assertEqual(self.versions(), ["one", "one"])
        self.assert_nothing_is_left()

    def test_a_host_that_is_away_stops_it_and_the_same_command_finishes_the_job(self):
        release = ("release", "web", self.code, "--manual", *AT_ONCE)
        self.logins.take_down("b")
        said = self.run_ctl(*release, code=1)
        self.assertRegex(said, r"(?s)a runs the old version.*\nb is in an unknown state: .*Connection refused")
        self.assertIn("no host has been changed", said)
        self.logins.bring_up("b")
        waiting = self.begin(*release)
        waiting.wait_for("waits at 100%")
        self.logins.take_down("b")
        self.run_ctl("promote", "web", hosts="a")
        self.assertEqual(waiting.wait(), 1)
        self.assertRegex(waiting.output(),
                         r"(?s)\na runs the new version.*\nb is in an unknown state: .*Connection refused")
        self.assertIn("run the same command again", waiting.output())
        self.logins.bring_up("b")
        self.run_ctl(*release)
        self.assertEqual((self.versions(), self.numbers("a")), (["two", "two"], [2, 1]))

    def test_a_broken_connection_or_a_stopped_command_takes_up_the_release_that_goes_on(self):
        release = ("release", "web", self.code, "--manual", *AT_ONCE)
        first = self.begin(*release)
        first.wait_for("waits at 100%")
        first.send_signal(signal.SIGINT)
        self.assertEqual(first.wait(), 1)
        self.assertIn("what has begun on a host goes on", first.output())
        self.assertIn("another release is under way on a", self.run_ctl("release", "web", "--env", "A=1", code=1))
        second = self.begin(*release, hosts="b,a")
        second.wait_for("waits at 100%")
        os.kill(int(self.logins.latest.read_text()), signal.SIGKILL)
        second.wait_for("a: connecting again")
        self.hosts["a"].ctl("promote", "web")
        self.assertEqual(second.wait(), 0, second.output())
        self.assertEqual((self.versions(), self.numbers("a")), (["two", "two"], [2, 1]))

    def test_a_verdict_that_falls_while_the_connection_is_broken_stands(self):
        command = self.begin("release", "web", self.code, "--manual", *AT_ONCE)
        command.wait_for("waits at 100%")
        command.send_signal(signal.SIGSTOP)
        os.kill(int(self.logins.latest.read_text()), signal.SIGKILL)
        self.hosts["a"].ctl("rollback", "web")
        command.send_signal(signal.SIGCONT)
        self.assertEqual(command.wait(), 1)
        self.assertIn("has asked for a rollback", command.output())
        self.assertEqual((self.versions(), self.numbers("a"), self.numbers("b")), (["one", "one"], [2, 1], []))

    def test_a_failure_returns_only_the_hosts_to_which_that_change_came_last(self):
        self.run_ctl("release", "web", "--env", "SIZE=5", *AT_ONCE, hosts="a")
        self.assertIn("add --env SIZE=VALUE or --unset SIZE", self.run_ctl("release", "web", self.code, code=1))
        self.run_ctl("release", "web", self.code, *AT_ONCE, hosts="a")
        self.assertIn("add the program or folder", self.run_ctl("release", "web", "--env", "SIZE=5", code=1))
        self.run_ctl("release", "web", self.code, *AT_ONCE, hosts="b")
        write_script(self.folder / "smoke", "exit 1")
        self.run_ctl("release", "web", "--env", "SIZE=5", "--smoke-test", self.folder / "smoke", *AT_ONCE, code=1)
        self.assertEqual(self.versions(), ["two", "two"])
        self.assertRegex(self.run_ctl("releases", "web"), "(?s)a runs release 3.* current .*b runs .* rolled_back ")

    def test_a_host_that_has_missed_a_setting_catches_up_and_returns_with_the_others(self):
        self.run_ctl("release", "web", "--env", "SIZE=5", *AT_ONCE, hosts="a")
        self.assertNotIn("different", self.run_ctl("release", "web", self.code, "--unset", "SIZE", *AT_ONCE))
        self.assertEqual(self.versions(), ["two", "two"])
        self.assertIn("different versions", self.run_ctl("rollback", "web"))
        self.assertEqual(self.versions(), ["one", "one"])

    def test_a_release_by_someone_else_in_between_is_no_success(self):
        command = self.begin("release", "web", self.code, "--manual", *AT_ONCE)
        command.wait_for("waits at 100%")
        command.send_signal(signal.SIGSTOP)
        self.hosts["a"].ctl("promote", "web")
        self.hosts["b"].ctl("release", "web", "--env", "SIZE=5", *AT_ONCE)
        command.send_signal(signal.SIGCONT)
        self.assertEqual(command.wait(), 1)
        self.assertIn("b: another release of web has come in between", command.output())
        self.assertEqual(self.versions(), ["one", "one"])

    def test_a_rollback_takes_a_version_on_trial_off_all_hosts(self):
        self.run_ctl("release", "web", self.code, *AT_ONCE, hosts="a")
        self.hosts["b"].ctl("release", "web", str(self.code), "--manual", "--no-wait", *AT_ONCE)
        self.assertNotIn("different versions", self.run_ctl("rollback", "web"))
        self.assertEqual(self.versions(), ["one", "one"])

    def test_mistakes_change_nothing(self):
        marker = self.folder / "marker"
        said = self.run_ctl("release", f"web; touch {marker} $(touch {marker})", self.code, code=1)
        self.assertIn("there is no service", said)
        self.run_ctl("release", "web", self.code, hosts=f"x; touch {marker}", code=1)
        self.assertFalse(marker.exists())
        self.assertIn("install it", self.run_ctl("release", "web", self.code, "--remote-skerry", "skery", code=1))
        self.assertIn("cannot read", self.run_ctl("release", "web", self.folder / "missing", code=1))
        self.assertIn("rising percentages", self.run_ctl("release", "web", self.code, "--steps", "50,10", code=2))
        self.assertIn("no earlier release", self.run_ctl("rollback", "web", code=1))
        self.assertIn("a single host", self.run_ctl("rollback", "web", "--to", "1", code=2))
        self.hosts["b"].stop()
        self.assertRegex(self.run_ctl("release", "web", self.code, code=1),
                         "b is in an unknown state: no platform is running")
        self.assertEqual(self.numbers("a"), [])
        self.assert_nothing_is_left()


def blocks(page, language):
    return re.findall(f"(?s)```{language}\\n(.*?)```", (ROOT / "docs/operate" / page).read_text())


class Pages(Standalone):
    """The pages' scripts run as written, apart from paths and addresses, and with steps that take no time."""

    def setUp(self):
        super().setUp()
        self.logins = self.enterContext(Logins(self.folder / "logins"))
        self.laptop = self.folder / "laptop"
        self.built = self.laptop / "build/release/todo"
        write_script(self.built, f'exec {binary("hello")} "$@"')
        self.project = {"gateway": {"routes": [{"path_prefix": "/hello", "service": "todo"}]},
                        "services": [{"name": "todo", "program": "build/todo", "min_healthy_time": "0s",
                                      "env": {"SKERRY_REGISTER_AS": "todo"}}]}
        write_script(self.logins.folder / "bin/skerry", '[ "$2" = release ] && set -- "$@" --step-duration 0s\n'
                                                        f'exec {binary("skerry")} "$@"')

    def add_server(self, name, data):
        self.logins.install(name, "skerry", 'for word; do shift; case $word in --data|/var/lib/skerry) ;; '
                                            '*) set -- "$@" "$word" ;; esac; done\n'
                                            f'exec {binary("skerry")} "$@" --data {data}')
        self.logins.bring_up(name)

    def follow(self, script):
        script = script.replace("/opt/todo", str(self.folder / "opt")).replace("root@", "")
        done = subprocess.run(["sh", "-ec", script], cwd=self.laptop, env=environment(PATH=self.logins.path), text=True,
                              capture_output=True, timeout=3 * LIMIT_SECONDS, check=False)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout

    def build_again(self):
        self.built.write_text(self.built.read_text() + "# the next version\n")

    def test_one_server(self):
        def script(word):
            return next(block for block in blocks("one-server.md", "sh") if word in block)

        (self.laptop / "skerry.yaml").write_text(json.dumps(self.project))
        overlay = blocks("one-server.md", "yaml")[0].replace("/var/lib", str(self.folder))
        (self.laptop / "skerry.production.yaml").write_text(overlay)
        self.add_server("todo.example", self.folder / "data")
        # The other lines copy the package, and sign in.
        self.follow("\n".join(line for line in script("scp ").splitlines() if "/opt/todo" in line))
        receiver = self.enterContext(MockReceiver())
        variables = dict(line.split("=") for line in script("SKERRY_OVERLAY").splitlines())
        server = self.enterContext(Running(self.folder / "opt/skerry.yaml", EndToEnd.binaries, ("--output", "text"),
                                           self.folder / "data", variables | {"ALERT_URL": receiver.url + "/hook"},
                                           "run"))
        self.assertEqual(server.request("GET", "/hello/world").status, 200)
        self.assertIn("healthy", self.follow("ssh todo.example skerry ctl status --data /var/lib/skerry"))
        wait_until("the first backup", lambda: list(self.folder.glob("skerry-backups/2*")))
        self.follow("ssh todo.example " + script("skerry ctl stop"))
        self.assertIn("[FIRING:1] todo is stopped", wait_until(
            "the alert", lambda: receiver.at("/hook"), 3 * LIMIT_SECONDS)[0].json["text"])
        self.follow("ssh todo.example " + script("skerry ctl start"))
        release = script("skerry ctl release")
        self.build_again()
        self.assertRegex(self.follow(release), r"(?s)runs the new version \(release 2, checksum \w+\).*runs release 1")

    def test_three_servers(self):
        start, release, forget = blocks("three-servers.md", "sh")
        etcd = self.server("etcd", "--data", "etcd", listen=free_address())
        broker = self.server("kafka", "--data", "kafka")
        shared = (blocks("three-servers.md", "yaml")[0].replace("http://10.0.0.5:2379", etcd.url)
                  .replace("10.0.0.5:9092", broker.url.removeprefix("http://")).replace("10.0.0.5", free_address()))
        self.project["services"][0]["program"] = str(shutil.copy(self.built, self.folder))
        (self.folder / "skerry.yaml").write_text(
            shared + "".join(f"{key}: {json.dumps(self.project[key])}\n" for key in ("gateway", "services")))
        servers = []
        for number, (name, address) in enumerate(ADDRESSES.items(), 11):
            own = (start.replace("the-secret", VARIABLES["SKERRY_SERVICE_TOKEN"]).replace("10.0.0.11", address)
                   .replace("/var/lib/skerry", name).replace("skerry run", f"exec {shlex.quote(binary('skerry'))} run"))
            servers.append(self.start("env", "-u", "SKERRY_ETCD", "-u", "SKERRY_KAFKA", "sh", "-ec",
                                      f"{own.strip()} --ports auto --host-name {name}", DB_PASSWORD="unused"))
            servers[-1].wait_for("ready in ")
            self.add_server(f"10.0.0.{number}", self.folder / name)
        self.build_again()
        said = self.follow(release)
        self.assertEqual((said.count("runs the new version"), len(re.findall(" up +1/1 ", said))), (3, 3), said)
        servers[2].kill()
        wait_until("c is lost", lambda: " lost " in self.follow(release.splitlines()[1]), interval=0.5)
        self.assertNotIn(ADDRESSES["c"], self.follow(forget))


if __name__ == "__main__":
    main()
