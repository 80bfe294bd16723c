# SPDX-License-Identifier: Apache-2.0
"""The shop's order mails, while the broker and the order service are killed."""

import os
import re
import signal
import tempfile

import books
import on_events
import running
import standalone
from running import wait_until

COMPLETED = "Your order is completed"


class Mails(running.EndToEnd):
    @classmethod
    def setUpClass(cls) -> None:
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-"))
        cls.broker = standalone.Broker(folder)
        cls.addClassCleanup(cls.broker.kill)
        cls.broker.start()
        cls.OPTIONS = ("--kafka", cls.broker.address)
        super().setUpClass()

    def buy(self) -> running.Answer:
        made = self.order()
        self.assertEqual(made.status, 201, made.body)
        return made

    def mails(self, order: running.Answer, count: int) -> list[dict[str, str]]:
        def look() -> list[dict[str, str]] | None:
            answer = self.shop.request("GET", order.headers["location"] + "/mails")
            return answer.json if answer.status == 200 and len(answer.json) >= count else None

        return wait_until(f"{count} mails for {order.headers['location']}", look)

    def test_a_buyer_hears_of_the_completion_and_the_cancellation(self) -> None:
        order = self.buy()
        total = f"Total: {int(order.json['total_cents']) / 100:.2f}"
        self.assertEqual(self.mails(order, 1), [{"recipient": "u1@example.com", "subject": COMPLETED, "body": total}])
        self.shop.request("POST", order.headers["location"] + "/cancel")
        self.assertEqual([mail["subject"] for mail in self.mails(order, 2)], [COMPLETED, "Your order is cancelled"])
        # Workers delete finished tasks, so only the offsets show that these went through the broker.
        count = on_events.kcat(self.broker.address, "-L", "-t", "shop.order-mails").count(b" partition ")
        ends = on_events.kcat(self.broker.address, "-Q", *(f"-tshop.order-mails:{n}:-1" for n in range(count)))
        self.assertGreaterEqual(sum(map(int, re.findall(rb"offset (\d+)", ends))), 2)

    def test_no_mail_is_lost_when_the_broker_and_the_service_are_killed(self) -> None:
        orders = [self.buy() for _ in range(5)]
        self.mails(orders[0], 1)
        self.broker.kill()
        orders += [self.buy() for _ in range(5)]
        for pid in self.shop.pids("order").values():
            os.kill(pid, signal.SIGKILL)
        self.broker.start()
        for order in orders:
            self.assertEqual([mail["subject"] for mail in self.mails(order, 1)], [COMPLETED])
        wait_until("no mail is owed",
                   lambda: not books.rows(self.shop.data, "order", "select 1 from orders where mailed <> state"))


if __name__ == "__main__":
    running.main()
