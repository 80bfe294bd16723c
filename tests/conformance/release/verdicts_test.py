# SPDX-License-Identifier: Apache-2.0
"""Under load, each kind of bad release fails and names its cause, and good releases pass without a failed request.

SKERRY_RELEASES is the number of good releases, and the most kinds of bad ones.
"""

import os
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "e2e"))
import running  # noqa: E402
import verdict_test  # noqa: E402
from verdict_test import BAD, LISTENER, MOODY, PATIENT, PLAIN, WITH_SIDECAR  # noqa: E402

RELEASES = int(os.environ.get("SKERRY_RELEASES", "1"))
SERVICES = ("moody", "listener", "web", "extra")


class Verdicts(verdict_test.Trials):
    def setUp(self):
        super().setUp()
        self.launch(MOODY, LISTENER, PLAIN, WITH_SIDECAR)

    def test_bad_releases_fail(self):
        for kind in list(BAD)[:RELEASES]:
            with self.subTest(kind):
                self.assert_fails(kind)
                self.assert_each_event_takes_effect()

    def test_good_releases_pass(self):
        with self.load(*SERVICES) as statuses:
            for number in range(RELEASES):
                shown = self.release(SERVICES[number % len(SERVICES)], "", *PATIENT, "--step-duration", "2s")
                self.assertRegex(shown, r"release \d+ is current")
                self.assertNotIn("unverified", shown)
        self.assertEqual(set(statuses), {200})
        self.assert_each_event_takes_effect()
        print(f"{RELEASES} good releases, {len(statuses)} turns of the load and {len(self.published)} events")


if __name__ == "__main__":
    running.main()
