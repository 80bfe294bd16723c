# SPDX-License-Identifier: Apache-2.0
"""The gateway's live configuration, its admin routes, and `skerry gateway check` and `reference`."""

import base64
import contextlib
import json
import os
import re
import resource
import signal

from running import ROOT, Answer, EndToEnd, Running, main, request, wait_until
from standalone import Standalone, binary


def says(text: str, **keys: object) -> dict[str, object]:
    return {"routes": [{"name": "r", "path_prefix": "/", "respond": {"body": text}} | keys]}


def until_it_says(gateway: str, text: str) -> None:
    wait_until(f"the gateway responds with {text}", lambda: request(gateway, "GET", "/").body == text.encode())


def until_state(admin: str, source: str, state: str, reason: str = "") -> None:
    wait_until(f"the {source} is {state}: {reason}", lambda: any(
        (entry["name"], entry["state"]) == (source, state) and reason in entry["reason"]
        for entry in request(admin, "GET", "/gateway/state").json["mechanisms"]))


def put(registry: str, value: object, key: str = "/skerry/config/public/skerry/gateway") -> None:
    """None deletes the key."""
    fields = {"key": key} if value is None else {"key": key, "value": json.dumps(value)}
    body = {name: base64.b64encode(text.encode()).decode() for name, text in fields.items()}
    assert request(registry, "POST", "/v3/kv/deleterange" if value is None else "/v3/kv/put", body).status == 200


class Configuration(Standalone):
    def write(self, section: object) -> str:
        (self.folder / "new").write_text(json.dumps({"gateway": section}))
        return str((self.folder / "new").replace(self.folder / "skerry.yaml"))

    def detached(self, section: object):
        """Returns the process, which has no terminal, its URL and that of its admin listener."""
        gateway = self.start("setsid", "env", "--default-signal=HUP", binary("skerry"),
                             "gateway", self.write(section), "--listen", "127.0.0.1:0", "--etcd=none", "--otlp=none")
        return gateway, *gateway.wait_for(r"ready: gateway (\S+), admin (\S+)\n").groups()

    def test_follows_the_file_and_keeps_the_last_valid_version(self) -> None:
        gateway = self.server("gateway", self.write(says("one")))
        for section, reason in [(says("two", hots=[]), "hots: unknown field"), (None, "section is missing")]:
            self.write(section)
            until_state(gateway.admin, "file", "refused", reason)
            self.assertEqual(gateway.get("/").body, b"one")
        self.assertIn(b'gateway_config_valid{source="file"} 0', request(gateway.admin, "GET", "/metrics").body)
        (self.folder / "text").write_text("two")
        self.write(says("${file:text}"))
        until_it_says(gateway.url, "two")
        (self.folder / "text").write_text("three")
        (self.folder / "skerry.yaml").touch()
        until_it_says(gateway.url, "three")
        (self.folder / "text").write_text("four")
        until_it_says(gateway.url, "four")
        self.assertEqual(gateway.stop(), 0)

    def test_routes_wait_with_the_keys_that_need_a_restart(self) -> None:
        for key, value in [("tls", {"cert": "a.crt", "key": "a.key", "client_ca": "ca.crt"}), ("max_body_bytes", 5)]:
            _, url, admin = self.detached(says("public"))
            self.write(says("private") | {key: value})
            until_state(admin, "file", "restart_needed", key)
            self.assertEqual(request(url, "GET", "/").body, b"public")
            self.write(says("two"))
            until_it_says(url, "two")
            until_state(admin, "file", "applied")

    def test_a_secret_is_rotated_while_the_saved_version_is_not_applied(self) -> None:
        (self.folder / "text").write_text("one")
        _, url, admin = self.detached(says("${file:text}", allow_addresses=["127.0.0.1"]))
        for section, state, reason in [(says("cut off"), "refused", "lost its allow_addresses"),
                                       (says("held") | {"idle_timeout": "3m"}, "restart_needed", "idle_timeout")]:
            self.write(section)
            until_state(admin, "file", state, reason)
            (self.folder / "text").write_text(state)
            until_it_says(url, state)
            self.assertIn(b'gateway_config_valid{source="file"} 0', request(admin, "GET", "/metrics").body)

    def test_the_reload_signal_of_other_proxies_does_not_stop_it(self) -> None:
        gateway, url, _ = self.detached(says("one"))
        gateway.send_signal(signal.SIGHUP)
        gateway.wait_for("ignoring SIGHUP")
        self.write(says("two"))
        until_it_says(url, "two")
        self.assertEqual(gateway.stop(), 0)

    def test_a_reload_does_not_open_a_route_in_silence(self) -> None:
        section = says("one") | {"auth": {"main": {"jwt": {"issuer": "a", "secret": "s" * 32}}}}
        defaults = {"defaults": {"auth": "main"}}
        gateway = self.server("gateway", self.write(section | defaults))
        (self.folder / "new").write_text(json.dumps({"gateway": section, "x-own": 1} | defaults))
        (self.folder / "new").replace(self.folder / "skerry.yaml")
        until_state(gateway.admin, "file", "refused", "defaults: unknown field")
        self.assertEqual(gateway.get("/").status, 401)
        self.write(section | {"default_access": "allow"})
        until_state(gateway.admin, "file", "refused", "a route has lost its auth")
        self.assertEqual(gateway.get("/").status, 401)

    def test_serves_while_a_reload_reads_a_slow_certificate_file(self) -> None:
        # With one processor, the gateway has one worker.
        processors = os.sched_getaffinity(0)
        gateway = self.start("taskset", "-c", str(min(processors)), binary("skerry"), "gateway",
                             self.write(says("one")), "--listen", "127.0.0.1:0")
        address, admin = gateway.wait_for(r"ready: .*?(127\.0\.0\.1:\d+).*admin (\S+)\n").groups()
        os.mkfifo(self.folder / "ca.crt")
        self.write({"routes": [{"path": "/unused", "url": f"https://{address}", "upstream_tls": {"ca": "ca.crt"}}]})

        def writer() -> int | None:
            with contextlib.suppress(OSError):
                return os.open(self.folder / "ca.crt", os.O_WRONLY | os.O_NONBLOCK)
            return None

        with open(gateway.wait_until("the gateway reads the file", writer), "wb"):
            self.assertEqual(request(f"http://{address}", "GET", "/").body, b"one")
        until_state(admin, "file", "refused", "there is no certificate")

    def test_dev_and_a_standalone_gateway_follow_the_registry(self) -> None:
        file = self.write(says("file") | {"registry_config": True})
        with Running(file, EndToEnd.binaries) as dev:
            registry = dev.endpoints["etcd"]
            put(registry, says("registry"))
            alone = self.server("gateway", file, "--etcd", registry)
            wait_until("the gateway is ready", alone.ready)
            self.assertEqual(alone.get("/").body, b"registry")
            until_it_says(dev.endpoints["gateway"], "registry")
            both = [(alone.url, alone.admin), (dev.endpoints["gateway"], dev.endpoints["admin"])]
            put(registry, says("${file:skerry.yaml}"))
            self.write(says("edited") | {"registry_config": True, "idle_timeout_ms": 5000})
            for url, admin in both:
                until_state(admin, "registry", "refused", "allow_local_references")
                until_state(admin, "file", "restart_needed")
                self.assertEqual(request(url, "GET", "/").body, b"registry")
            self.write(says("edited") | {"registry_config": True})
            put(registry, None)
            for url, _ in both:
                until_it_says(url, "edited")

    def test_a_misleading_document_is_migrated_at_the_start_and_refused_as_a_change(self) -> None:
        def document(text: str, **inner: object) -> dict[str, object]:
            return {"routes": [{"path_prefix": "/", "respond": {"body": text}},
                               {"path_prefix": "/staff", "respond": True, "allow_addresses": ["192.0.2.1"]},
                               {"path": "/staff/list", "respond": True} | inner]}

        registry = self.server("etcd", "--data", str(self.folder / "etcd"))
        put(registry.url, document("one"))
        gateway = self.server("gateway", self.write({"registry_config": True}), "--etcd", registry.url)
        wait_until("the gateway is ready", gateway.ready)
        until_state(gateway.admin, "registry", "migrated", "routes[2].allow_addresses")
        self.assertEqual((gateway.get("/").body, gateway.get("/staff/list").status), (b"one", 403))
        self.write({"registry_config": True, "openapi": True})
        wait_until("the file's change applies", lambda: b"paths" in gateway.get("/openapi.json").body)
        put(registry.url, document("two"))
        until_state(gateway.admin, "registry", "refused", "does not inherit")
        self.assertEqual((gateway.get("/").body, gateway.get("/staff/list").status), (b"one", 403))
        put(registry.url, document("three", allow_addresses=["::/0"]))
        until_state(gateway.admin, "registry", "applied")
        self.assertEqual((gateway.get("/").body, gateway.get("/staff/list").status), (b"three", 200))

    def test_starts_with_its_copy_of_the_document_while_the_registry_is_down(self) -> None:
        registry = self.server("etcd", "--data", str(self.folder / "etcd"))
        put(registry.url, says("registry"))
        command = ["gateway", self.write(says("file") | {"registry_config": True}), "--etcd", registry.url,
                   "--registry-cache", "cache.json"]
        first = self.server(*command)
        wait_until("there is a copy", (self.folder / "cache.json.gateway").exists)
        self.assertEqual((first.stop(), registry.stop()), (0, 0))
        until_it_says(self.server(*command).url, "registry")

    def test_says_that_the_registry_has_lost_its_document(self) -> None:
        registry = self.server("etcd", "--data", str(self.folder / "etcd"))
        put(registry.url, says("registry"))
        gateway = self.server("gateway", self.write(says("file") | {"registry_config": True}), "--etcd", registry.url)
        until_it_says(gateway.url, "registry")
        self.assertEqual(registry.stop(), 0)
        self.server("etcd", "--data", str(self.folder / "empty"), listen=registry.url.removeprefix("http://"))
        until_state(gateway.admin, "registry", "lost", "put it back")
        self.assertEqual(gateway.get("/").body, b"registry")
        put(registry.url, says("registry"))
        until_state(gateway.admin, "registry", "applied")

    def test_survives_an_access_log_at_the_limit_on_file_sizes(self) -> None:
        gateway = self.server("gateway", self.write(says("one") | {"access_log": {"path": "access.log"}}))
        resource.prlimit(gateway.pid, resource.RLIMIT_FSIZE, (8192, 8192))
        wait_until("lines are dropped", lambda: gateway.get("/" + "x" * 900).status == 200 and re.search(
            rb"\ngateway_access_log_dropped_total [1-9]", request(gateway.admin, "GET", "/metrics").body))

    def test_a_reload_may_bring_the_first_route_to_a_service(self) -> None:
        registry = self.server("etcd", "--data", str(self.folder / "etcd"))
        gateway = self.server("gateway", self.write(says("one")), "--etcd", registry.url)
        self.start(binary("shop-user"), SKERRY_ETCD=registry.url, SKERRY_REGISTER_AS="user-next")
        self.write({"routes": [{"service": "user-next"}]})
        wait_until("the advertised path is routed", lambda: b'"u1"' in gateway.get("/api/users/u1").body)

    def test_web_pages_cannot_set_switches(self) -> None:
        gateway = self.server("gateway", self.write(says("one", fault={"status": 503})))

        def switch(headers: dict[str, str], name: str = "r") -> Answer:
            body = json.dumps({"kind": "fault", "name": name, "position": "off"})
            headers = {"content-type": "application/json"} | headers
            return request(gateway.admin, "POST", "/gateway/switch", body, headers)

        self.assertEqual(switch({"origin": gateway.admin}).status, 403)
        self.assertEqual(switch({"content-type": "text/plain"}).status, 415)
        self.assertEqual(switch({}, "other").status, 404)
        self.assertEqual(gateway.get("/").status, 503)
        self.assertEqual(switch({}).status, 200)
        self.assertEqual(gateway.get("/").status, 200)

    def test_an_operator_purges_the_cache(self) -> None:
        token = "t" * 32
        tagged = {"set": {"cache-control": "max-age=600", "cache-tag": "red"}}
        (self.folder / "origin.yaml").write_text(json.dumps({"gateway": says("one", response_headers=tagged)}))
        origin = self.server("gateway", "origin.yaml")
        cached = {"routes": [{"path_prefix": "/", "url": origin.url, "cache": True}]}
        gateway = self.server("gateway", self.write(cached), SKERRY_ADMIN_TOKEN=token)

        def hits() -> list[str]:
            return [path for path in ("/a", "/a?x", "/b/1", "/c") if "hit" in gateway.get(path).headers["cache-status"]]

        def post(admin: str, body: object, headers: dict[str, str]) -> int:
            headers = {"content-type": "application/json", "authorization": f"Bearer {token}"} | headers
            return request(admin, "POST", "/gateway/cache/purge", json.dumps(body), headers).status

        def purge(*words: str, code: int = 0) -> str:
            ctl = self.start(binary("skerry"), "ctl", "gateway", "purge", "--admin", gateway.admin, *words,
                             SKERRY_ADMIN_TOKEN=token)
            self.assertEqual(ctl.wait(), code, ctl.output())
            return ctl.output()

        self.assertEqual(hits(), [])
        everything = {"prefixes": ["/"]}
        for body, headers, status in [(everything, {"authorization": "Bearer other"}, 401),
                                      (everything, {"origin": gateway.admin}, 403),
                                      (everything, {"content-type": "text/plain"}, 415),
                                      (everything | {"hots": "other"}, {}, 400), ({}, {}, 400)]:
            self.assertEqual(post(gateway.admin, body, headers), status, (body, headers))
        self.assertEqual(post(origin.admin, everything, {}), 404)
        purge(code=2)
        purge("--prefix", "", code=2)
        purge("--prefix", "/", "--host", "", code=2)
        self.assertEqual(purge("--tag", "red", "--host", "other.example"), "purged 0 responses\n")
        self.assertEqual(hits(), ["/a", "/a?x", "/b/1", "/c"])
        self.assertEqual(purge("--path", "/a", "--prefix", "/b"), "purged 3 responses\n")
        self.assertEqual(hits(), ["/c"])
        self.assertEqual(json.loads(purge("--tag", "red", "--json")), {"purged": 4})
        self.assertEqual(hits(), [])

    def test_check_finds_what_would_stop_a_gateway(self) -> None:
        for section, code, text in [(says("one"), 0, "is valid: 1 route"),
                                    (says("one", redirect="/a"), 2, "route r: set exactly one"),
                                    ({"routes": [{"service": "a"}]}, 2, "need a registry"),
                                    ({"tls": {"cert": "missing.crt", "key": "missing.key"}}, 2, "missing.")]:
            check = self.start(binary("skerry"), "gateway", "check", self.write(section))
            self.assertEqual(check.wait(), code, check.output())
            self.assertIn(text, check.output())

    def test_the_documented_configurations_are_valid(self) -> None:
        registry = self.server("etcd", "--data", str(self.folder / "etcd"))
        self.certificate("shop")
        self.certificate("staff-ca")
        (self.folder / "operator.bcrypt").write_text("$2b$10$" + "." * 53)
        secrets = dict.fromkeys(("CLIENT_SECRET", "COOKIE_SECRET"), "0123456789abcdef" * 2)
        secrets["REDIS_URL"] = "redis://127.0.0.1"
        (self.folder / "dns-hook.sh").touch(0o755)
        pages = sorted((ROOT / "docs/operate/gateway").glob("*.md"))
        self.assertTrue(pages)
        for page in pages:
            samples = re.findall(r"```yaml\n(.*?)```", page.read_text(), re.DOTALL)
            self.assertTrue(samples, page)
            for sample in samples:
                (self.folder / "sample.yaml").write_text(sample)
                check = self.start(binary("skerry"), "gateway", "check", "sample.yaml", "--etcd", registry.url,
                                   **secrets)
                self.assertEqual(check.wait(), 0, sample + check.output())

    def test_the_reference_matches_the_schema(self) -> None:
        printed = self.start(binary("skerry"), "gateway", "reference")
        self.assertEqual(printed.wait(), 0)
        self.assertEqual((ROOT / "docs/reference/gateway-keys.md").read_text(), printed.output(),
                         "run: skerry gateway reference > docs/reference/gateway-keys.md")


if __name__ == "__main__":
    main()
