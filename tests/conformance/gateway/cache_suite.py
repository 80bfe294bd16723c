# SPDX-License-Identifier: Apache-2.0
"""Scores the gateway's cache with a checkout of http-tests/cache-tests, by default and with the settings below.

    PYTHONPATH=tests/support python3 tests/conformance/gateway/cache_suite.py BIN_DIR SUITE [--failures]

The suite needs Node.js, and `npm install --omit=dev` in its folder. Its own code decides whether a test has passed.
"""

import argparse
import json
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path

from processes import Process, clean_environment, free_ports

CONFIGURATIONS: dict[str, object] = {
    "defaults": True,
    "settings": {"stale_if_error": "1m", "max_heuristic_ttl": "1h", "normalize_vary": True, "cdn_cache_control": True,
                 "extra_statuses": [299, 400, 499, 500, 502, 503, 504, 599]},
}
SUITE_LIMIT_SECONDS = 600

# The suite's server has no setting for its address, and would listen on every interface.
SERVE_ON_LOOPBACK = """
import net from 'net'
const listen = net.Server.prototype.listen
net.Server.prototype.listen = function (port) { return listen.call(this, port, '127.0.0.1') }
await import('./test-engine/server/server.mjs')
"""

RUN_AND_JUDGE = """
import groups from './tests/index.mjs'
import * as runner from './test-engine/client/runner.mjs'
import { determineTestResult, resultTypes } from './test-engine/lib/results.mjs'
await runner.runTests(groups, false, process.argv[1])
const results = runner.getResults()
console.log(JSON.stringify(groups.flatMap(group => group.tests).filter(test => !test.browser_only).map(test => ({
  name: test.id,
  kind: test.kind ?? 'required',
  is_cdn_only: test.cdn_only === true,
  verdict: Object.keys(resultTypes).find(key => resultTypes[key] === determineTestResult(groups, test.id, results)),
  reason: results[test.id]?.[1] ?? ''
}))))
"""


@dataclass(frozen=True)
class Outcome:
    name: str
    kind: str
    is_cdn_only: bool
    verdict: str
    reason: str


def run_suite(skerry: Path, suite: Path, cache: object) -> list[Outcome]:
    origin_port, port = free_ports(2)
    with tempfile.TemporaryDirectory() as folder:
        project = Path(folder, "skerry.yaml")
        route = {"path_prefix": "/", "url": f"http://127.0.0.1:{origin_port}", "cache": cache}
        project.write_text(json.dumps({"gateway": {"routes": [route]}}))
        environment = clean_environment() | {"npm_config_protocol": "http", "npm_config_port": str(origin_port),
                                             "npm_config_pidfile": f"{folder}/origin.pid"}
        node = ["node", "--no-warnings", "--input-type=module", "--eval"]
        with (Process([*node, SERVE_ON_LOOPBACK], cwd=suite, env=environment) as origin,
              Process([skerry, "gateway", project, "--listen", f"127.0.0.1:{port}", "--etcd", "none", "--otlp", "none"],
                      cwd=folder, env=environment) as gateway):
            origin.wait_for_port(origin_port)
            gateway.wait_for_port(port)
            printed = subprocess.run([*node, RUN_AND_JUDGE, f"http://127.0.0.1:{port}"], cwd=suite, env=environment,
                                     stdout=subprocess.PIPE, check=True, timeout=SUITE_LIMIT_SECONDS).stdout
            gateway.assert_running()
    return [Outcome(**fields) for fields in json.loads(printed.splitlines()[-1])]


def score(outcomes: list[Outcome], kind: str, is_cdn_only: bool) -> str:
    verdicts = [one.verdict for one in outcomes if (one.kind, one.is_cdn_only) == (kind, is_cdn_only)]
    return f"{verdicts.count('pass')} of {len(verdicts)} {kind}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("bin_dir", type=Path, help="the folder with the skerry program")
    parser.add_argument("suite", type=Path, help="the checkout of the suite")
    parser.add_argument("--failures", action="store_true", help="also list the tests that have not passed")
    arguments = parser.parse_args()
    if not (arguments.suite / "node_modules/undici").is_dir():
        parser.error(f"run `npm install --omit=dev` in {arguments.suite} first")
    for name, cache in CONFIGURATIONS.items():
        outcomes = run_suite(arguments.bin_dir.resolve() / "skerry", arguments.suite, cache)
        print(f"{name}, cache: {json.dumps(cache)}")
        print(f"  {score(outcomes, 'required', False)}, {score(outcomes, 'optimal', False)}")
        print(f"  CDN-only: {score(outcomes, 'required', True)}, {score(outcomes, 'optimal', True)}", flush=True)
        for one in outcomes:
            if arguments.failures and one.kind != "check" and one.verdict != "pass":
                print(f"    {one.kind} {one.name}: {one.verdict} {one.reason}".rstrip())


if __name__ == "__main__":
    main()
