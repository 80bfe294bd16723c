# SPDX-License-Identifier: Apache-2.0
"""The requests of docs/learn/tutorial.md, through the gateway and the broker."""

import subprocess
from pathlib import Path

from running import EndToEnd, main, wait_until


class TutorialTest(EndToEnd):
    PROJECT = "examples/mailer/skerry.yaml"

    def test_a_completed_todo_becomes_a_mail_with_a_greeting(self) -> None:
        dev = self.shop
        todo = dev.request("POST", "/todos", {"owner": "Ada", "title": "buy milk"}).json
        self.assertEqual(dev.request("GET", "/todos").json, [todo])
        self.assertEqual(dev.request("POST", f"/todos/{todo['id']}/complete").status, 204)
        self.assertTrue(dev.request("GET", f"/todos/{todo['id']}").json["done"])
        mails = wait_until("a mail", lambda: dev.request("GET", "/mails").json)
        self.assertEqual(mails, ["Hello, Ada! You have completed: buy milk"])

    def test_the_greeter_answers_by_rest_and_under_its_method_name(self) -> None:
        greeting = {"text": "Hello, Ada!"}
        self.assertEqual(self.shop.request("GET", "/greetings/Ada").json, greeting)
        self.assertEqual(self.shop.request("POST", "/tutorial.GreeterService/Greet", {"name": "Ada"}).json, greeting)

    def test_the_gateway_describes_the_typed_handlers(self) -> None:
        schemas = self.shop.request("GET", "/openapi.json").json["components"]["schemas"]
        self.assertEqual(schemas["todo.TodoInput"]["required"], ["owner", "title"])
        self.assertEqual(schemas["todo.Todo"]["required"], list(schemas["todo.Todo"]["properties"]))

    def test_only_a_service_with_events_links_the_kafka_client(self) -> None:
        self.assertTrue(b"rd_kafka_" in self.program("todo").read_bytes())
        self.assertFalse(b"rd_kafka_" in self.program("greeter").read_bytes())

    def test_help_lists_the_flags_of_the_service(self) -> None:
        text = subprocess.run([self.program("greeter"), "--help"], check=True, capture_output=True, text=True).stdout
        self.assertIn("--greeting TEXT [Hello]", text)

    def program(self, name: str) -> Path:
        assert self.binaries is not None
        return self.binaries / name


if __name__ == "__main__":
    main()
