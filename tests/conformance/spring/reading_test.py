# SPDX-License-Identifier: Apache-2.0
"""The same documents give the same settings in Spring Boot and in Skerry, from files and through the config server."""

import json
import subprocess
from typing import Any

import running
import spring_peers
from centres import ProbeTest
from standalone import environment

VARIABLES = {"DB_HOST": "from-env", "POOL_MAXSIZE": "7", "EMPTY": ""}
SCALARS = """01234 089 +8613800138000 1.10 -0.50 1e3 1.5e-7 12345678.9 .5 1. 0x1F 0b11 0o17 1_000 -0 12:30 08:30 1:99 on
    Off YES y True ~ 'on' "1.10" 2024-01-02 1.2.3 127.0.0.1:80 123456789012345678901234567890 中文 [] {}""".split()
PLACEHOLDERS = ["${a}", "<${a}|${a}>", "${none:x}", "${none:}", "${none:http://h:80/p}", "${none:${a}}", "${${key}}",
                "${none:${nor:z}}", "${DB_HOST:x}", "${db.host}", "${pool.max-size}", "${EMPTY:x}", "${camel-name}",
                "${camelName}", "${CamelName:no}", "${list[1]}", "${chain}", "${none:{\"a\":1}}", "\\${a}", "$${a}",
                "${a", "#{1}", "${spring.application.name}", "${a:${none}}", "${none:-1}", "${app.text}"]
VALUES = {"max-items": ["5", "' 5 '", "'+5'", "-5", "'007'", "'0x10'", "'#10'", "010", "''", "many", "'1,000'",
                        "'1.5'"],
          "ratio": ["1", "0.25", "'1e-3'", "'.5'", "half"], "enabled": ["yes", "'ON'", "'0'", "'False'", "maybe"],
          "mode": ["very-safe", "VERY_SAFE", "verySafe", "slow"],
          "timeout": ["1500", "2s", "2S", "1d", "PT1M30S", "PT0.5S", "P1DT1H", "P1M", "soon"],
          "hosts": ["a, b", "a", "'a,,b,'", "['a,b', c]", "''", "${none:a,b}"], "ports": ["80, 443", "[80, '443']"],
          "main": ["{HostName: h, unknown: 1}", "", "text"], "servers": ["[{host_name: a}, {port: 2}]"],
          "levels": ["{a: W, a.b: D, c: {d: I}}", "{Mixed-Case_1: x, '[/a/b]': y, /c: z, 404: n}",
                     "{'[/a/[0-9]+]': x, '[/a/[0-9]*]': y}"],
          "pools": ["{One: {port: 1}, '[a.b]': {port: 2}}"], "groups": ["{a.b: [x, y], c: 'p, q'}"]}
PROPERTIES = ["app.maxItems=1", "APP.MAX_ITEMS: 2", "app.maxitems 3", "app.text=a\napp.text=b  ", "app.text='01'",
              "app.text=a\\\n   b\\u00e9\\t", "app.hosts[1]=b\napp.hosts[0]=a", "app.hosts[1]=b", "app.hosts.0=a",
              "app.hosts[]=a,b", "app.hosts=a\napp.hosts[0]=b", "app.levels.a=W\napp.levels.a.b=D",
              "app.main=x\napp.main.port=1", "app.text=a\napp.text.more=b", "app.maxItems=1\napp.max-items=2",
              "app.text=a\r\n#---\r\nspring.config.activate.on-profile=other\r\napp.text=b\r\n",
              "app.text=a\n#---\n# note\nspring.config.activate.on-profile=other\napp.text=b\n",
              "app.text=a\n# note\n#---\nspring.config.activate.on-profile=other\napp.text=b\n",
              "app.text=a\n!---\nspring.config.activate.on-profile=prod\napp.text=b\n"]
EXPRESSIONS = ["prod", "default", "'!prod'", "dev, eu", "[dev, prod]", "prod & eu", "prod & !eu", "(dev | prod) & eu",
               "'!(dev | us)'", "prod & eu | us"]
RANKED = ["application.yml", "probe.yaml", "probe.yml", "probe.properties", "application-prod.yml", "probe-prod.yml",
          "application-eu.yml", "probe-eu.yml"]
OVERRIDES = [("hosts: [a, b]", "hosts: [c]"), ("hosts: [a]", "hosts: []"), ("levels: {a: 1}", "levels: {b: 2}"),
             ("servers: [{port: 1}]", "servers: [{host-name: h}]"), ("main: {port: 1}", "main: {hostName: h}"),
             ("text: '${none}'", "text: b"), ("text: '${app.max-items}', maxItems: 1", "max_items: 2"),
             ("max-items: 1", "max-items: null"), ("main: {port: 1}", "main: null")]


def cases() -> list[dict[str, str]]:
    """The files of each case. The profiles are prod and eu, unless it has the file "profiles"."""
    others = "a: 1\nkey: a\ncamelName: c\nlist: [p, q]\nchain: ${a}0\ndb.host: from-file\n"
    texts = [f"app.text: {scalar}\n" for scalar in SCALARS] + [f"{others}app.text: '{it}'" for it in PLACEHOLDERS]
    texts += [f"app:\n  {key}: {value}\n" for key, values in VALUES.items() for value in values]
    texts += [f"---\napp.text: a\n--- # next\nspring.config.activate.on-profile: {it}\napp.text: b\n---\n"
              for it in EXPRESSIONS]
    texts += ["base: &b {port: 1}\napp.main: {<<: *b, host-name: h}", "app.text: |\n  a\n  ---\n  b\n", "a: 1\na: 2",
              "\ufeffapp.text: a\r\n---\r\nspring.config.activate.on-cloud-platform: kubernetes\r\napp.text: b\r\n"]
    return [*({"probe.yml": text} for text in texts), *({"probe.properties": text} for text in PROPERTIES),
            *({name: f"app.text: {name}" for name in RANKED[:count]} for count in range(2, len(RANKED) + 1)),
            *({"application.yml": f"app: {{{low}}}", "probe.yml": f"app: {{{high}}}"} for low, high in OVERRIDES),
            {"profiles": "", "probe-default.yml": "app.text: a"},
            {"profiles": "", "probe.yml": "spring.config.activate.on-profile: default\napp.text: a"}]


def comparable(value: Any, key: str = "") -> Any:
    """Without what is unset, and with one spelling of enumerators and durations."""
    if isinstance(value, dict):
        members = {name: comparable(member, name) for name, member in value.items() if member is not None}
        return {name: member for name, member in members.items() if member not in ({}, [])}
    if isinstance(value, list):
        return [comparable(element) for element in value]
    return value.lower() if key == "mode" else float(str(value).removesuffix("s")) if key == "timeout" else value


class Reading(ProbeTest):
    def read(self, url: str) -> Any:
        probe = self.probe("spring-probe", SKERRY_CONFIG=url, SKERRY_PLACEHOLDER_VARIABLES=",".join(VARIABLES),
                           **VARIABLES)
        settings = comparable(probe.get("/config").json)
        probe.close()
        return "refused" if "rejected" in probe.output() else settings

    def test_skerry_reads_what_spring_boot_reads(self) -> None:
        folders = {self.folder / f"case{n}": {"profiles": "prod,eu"} | files for n, files in enumerate(cases())}
        for folder, files in folders.items():
            folder.mkdir()
            for name, text in files.items():
                (folder / name).write_bytes(text.encode())
        subprocess.run([*spring_peers.java("peer.Reading", [], self.folder), *folders], check=True,
                       env=environment(**VARIABLES), stdout=subprocess.DEVNULL)
        server = self.enterContext(spring_peers.config_server(self.folder))
        server.get("/probe/default")
        refusals = 0
        for folder, files in folders.items():
            result = json.loads((folder / "result").read_bytes())
            expected = "refused" if isinstance(result, str) else comparable(result)
            refusals += expected == "refused"
            if files.get("probe.yml") == "app:\n  main: \n":
                # A documented difference: Skerry ignores a key with nothing below it.
                self.assertEqual(expected, "refused")
                expected = {}
            profiles = f"profiles={files['profiles']}"
            with self.subTest(files):
                self.assertEqual(self.read(f"file:{folder}?syntax=spring&shared=application&{profiles}"), expected)
                if expected != "refused":
                    served = self.read(f"spring://{server.address}?label={folder.name}&{profiles}")
                    self.assertEqual(served, expected, "through the config server")
        print(f"{len(folders)} cases, of which Spring refuses {refusals}")
        self.assertLess(refusals, len(folders) / 5)


if __name__ == "__main__":
    spring_peers.require()
    running.main()
