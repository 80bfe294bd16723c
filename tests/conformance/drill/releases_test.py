# SPDX-License-Identifier: Apache-2.0
"""Releases of examples/search under visits: good ones fail no visit, and bad ones fail with their cause."""

import argparse
import pathlib
import subprocess
import time

from systems import ROOT, System, parse_options, search

GOOD_RELEASES = 20
PAGE = (ROOT / "examples/search/web.py").read_text()
SLOW_PAGE = ("__import__('time').sleep(3 * bool(text)); "  # tidy: allow(sleep) it is the fault of that version
             "self.send_response(status)")
# The service, what its version does first or has in its page, and what the rollback says.
BAD = (("embed", "export SEARCH_MODEL=/nowhere", "exited"),
       ("embed", '[ "$SKERRY_INSTANCE" ] && { (sleep 8; kill -9 $$) & }', "signal 9"),
       ("index", "exit 3", "exited with code 3"),
       ("catalogue", "export SEARCH_RATES=https://127.0.0.1:1/rates", "failed"),
       ("catalogue", "export SKERRY_REGISTER_AS=shelf", "registers as shelf"),
       ("web", "self.send_response(500 if text else 200)", "failed"),
       ("web", "self.send_response(404 if text else 200)", "4xx"),
       ("web", SLOW_PAGE, "took more than"))


def release(system: System, service: str, change: str, *options: str) -> subprocess.CompletedProcess[str]:
    path = system.folder / f"{service}.new"
    if service == "web":
        path.mkdir(exist_ok=True)
        (path / "web.py").write_text(PAGE.replace("self.send_response(status)", change) if change else PAGE)
    else:
        path.write_text(f'#!/bin/sh\n{change}\nexec {system.binaries}/search-{service} "$@"\n')
    return subprocess.run([system.binaries / "skerry", "ctl", "release", service, path, "--fast-enough", "2s", *options,
                           "--data", system.data], env=system.variables, text=True, capture_output=True, check=False)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", type=pathlib.Path)
    with System("releases", parse_options(parser)) as system:
        system.start(search)
        system.users.rate *= 3
        # A shard of the index cannot run twice, so its release leaves a gap, in which results are partial.
        for number in range(GOOD_RELEASES):
            service = ("catalogue", "embed", "web", "index")[number % 4]
            begun = time.monotonic()
            done = release(system, service, "", "--step-duration", "1s")
            assert done.returncode == 0, done
            system.wait_until_content("search", 60)
            harms = {one.harm for one in system.users.visits(begin=begun)} - {"", "slow"}
            assert harms <= ({"partial"} if service == "index" else set()), (service, harms, done.stdout)
        print(f"{GOOD_RELEASES} good releases during {len(system.users.visits())} visits", flush=True)
        for service, change, reason in BAD:
            done = release(system, service, change, "--steps", "50", "--step-duration", "20s")
            print(done.stderr, end="", flush=True)
            assert done.returncode == 1 and reason in done.stderr, done
            system.wait_until_content("search", 60)


if __name__ == "__main__":
    main()
