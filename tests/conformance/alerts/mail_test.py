# SPDX-License-Identifier: Apache-2.0
"""Mail notifications to aiosmtpd on a loopback port: in the clear, with STARTTLS and with implicit TLS."""

import email
import email.policy
import ssl
import sys
from typing import Any

import running
import standalone
from alerting import Alerting
from running import wait_until

try:
    from aiosmtpd.controller import Controller
    from aiosmtpd.smtp import AuthResult
except ImportError:
    print("skipped: aiosmtpd is missing; ./dev conformance installs it")
    sys.exit(running.SKIPPED)

PASSWORD = "private-password"


class Mailbox:
    def __init__(self) -> None:
        self.envelopes: list[Any] = []
        self.mechanisms: list[str] = []
        self.busy = 0
        self.deferrals = 0

    def authenticate(self, _server: object, _session: object, _envelope: object, mechanism: str, data: Any) -> Any:
        self.mechanisms.append(mechanism)
        return AuthResult(success=(data.login, data.password) == (b"skerry", PASSWORD.encode()), handled=False)

    async def handle_RCPT(self, _server: object, _session: object, envelope: Any, address: str, _: object) -> str:
        if address.startswith("gone@"):
            return "550 no such user"
        if address.startswith("full@") and self.deferrals > 0:
            self.deferrals -= 1
            return "452 the mailbox is full"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, _server: object, _session: object, envelope: Any) -> str:
        self.busy -= 1
        if self.busy >= 0:
            return "451 try again later"
        self.envelopes.append(envelope)
        return "250 OK"


class Mail(Alerting):
    def setUp(self) -> None:
        super().setUp()
        self.mailbox = Mailbox()
        self.cert, key = self.certificate("mail")
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(self.cert, key)

    def notify(self, server: dict[str, Any], **settings: object) -> standalone.Program:
        (port,) = running.free_ports(1)
        controller = Controller(self.mailbox, hostname="127.0.0.1", port=port, server_hostname="mail",
                                ready_timeout=running.LIMIT_SECONDS, authenticator=self.mailbox.authenticate, **server)
        controller.start()
        self.addCleanup(controller.stop)
        defaults = {"to": "Ops <ops@shop.test>, gone@shop.test", "from": "Zoë <skerry@shop.test>",
                    "smarthost": f"127.0.0.1:{port}", "tls_config": {"ca_file": self.cert},
                    "auth_username": "skerry", "auth_password": PASSWORD}
        collector = self.collector(receivers=[{"name": "team", "email_configs": [defaults | settings]}])
        self.post_alerts(collector.url, {"labels": {"alertname": "磁盘已满" * 5, "service": "order"},
                                         "annotations": {"summary": "first\n.\nlast"}})
        return collector

    def assert_delivered(self) -> None:
        (envelope,) = wait_until("a mail", lambda: self.mailbox.envelopes)
        self.assertEqual((envelope.mail_from, envelope.rcpt_tos), ("skerry@shop.test", ["ops@shop.test"]))
        message = email.message_from_bytes(envelope.content, policy=email.policy.strict)
        self.assertEqual(message["subject"], f"[FIRING:1] {'磁盘已满' * 5} order")
        self.assertEqual(message["from"], "Zoë <skerry@shop.test>")
        self.assertEqual(message.get_content().splitlines()[:3], ["first", ".", "last"])

    def starttls(self) -> dict[str, Any]:
        return {"tls_context": self.tls, "require_starttls": True, "auth_required": True}

    def test_starttls_with_plain(self) -> None:
        self.notify(self.starttls())
        self.assert_delivered()
        self.assertEqual(self.mailbox.mechanisms, ["PLAIN"])

    def test_implicit_tls_with_login(self) -> None:
        self.notify({"ssl_context": self.tls, "auth_require_tls": False, "auth_exclude_mechanism": ["PLAIN"]},
                    force_implicit_tls=True)
        self.assert_delivered()
        self.assertEqual(self.mailbox.mechanisms, ["LOGIN"])

    def test_templates_give_the_subject_and_an_html_part(self) -> None:
        self.notify(self.starttls(), subject="{{ .Receiver }}\nBcc: x", text="plain {{ .Status }}",
                    html='<b>{{ print "<" .CommonLabels.service }}</b>')
        (envelope,) = wait_until("a mail", lambda: self.mailbox.envelopes)
        message = email.message_from_bytes(envelope.content, policy=email.policy.strict)
        self.assertEqual(message["subject"], "team Bcc: x")
        self.assertEqual([(part.get_content_type(), part.get_content().strip()) for part in message.iter_parts()],
                         [("text/plain", "plain firing"), ("text/html", "<b>&lt;order</b>")])

    def test_a_busy_server_without_tls(self) -> None:
        self.mailbox.busy = 1
        self.notify({}, require_tls=False, auth_username="")
        self.assert_delivered()

    def test_a_deferred_recipient_holds_up_no_other(self) -> None:
        self.mailbox.deferrals = 1
        self.notify(self.starttls(), to="full@shop.test, ops@shop.test, gone@shop.test")
        wait_until("both recipients", lambda: sum(len(mail.rcpt_tos) for mail in self.mailbox.envelopes) >= 2)
        self.assertEqual([mail.rcpt_tos for mail in self.mailbox.envelopes], [["ops@shop.test"], ["full@shop.test"]])

    def test_a_refused_recipient_is_a_failure_and_the_others_get_one_mail(self) -> None:
        collector = self.notify(self.starttls())
        collector.wait_for("(?s)(cannot deliver a notification.*gone@shop.test.*){2}")
        self.assert_delivered()

    def test_a_wrong_password_is_logged_without_it(self) -> None:
        collector = self.notify(self.starttls(), auth_password="private-mistake")
        collector.wait_for("refused the user or password: 535")
        self.assertNotIn("private-", collector.output())

    def test_no_password_goes_to_a_server_without_tls(self) -> None:
        self.notify({"auth_require_tls": False}).wait_for("does not offer STARTTLS")
        self.assertEqual(self.mailbox.mechanisms, [])

    def test_no_password_goes_to_an_untrusted_server(self) -> None:
        collector = self.notify(self.starttls(), tls_config={"ca_file": self.certificate("other")[0]})
        collector.wait_for("cannot deliver a notification.*certificate")
        self.assertEqual(self.mailbox.mechanisms, [])


if __name__ == "__main__":
    running.main()
