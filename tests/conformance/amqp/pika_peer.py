# SPDX-License-Identifier: Apache-2.0
"""pika on the other side of a queue: pika_peer.py URL QUEUE SCENARIO"""

import datetime
import decimal
import json
import sys

import pika
from pika.adapters.blocking_connection import BlockingChannel


def take(channel: BlockingChannel, queue: str) -> tuple[pika.BasicProperties, bytes]:
    method, properties, body = next(channel.consume(queue))
    channel.basic_ack(method.delivery_tag)
    channel.cancel()
    return properties, body


def echo(channel: BlockingChannel, queue: str) -> None:
    """Checks every property of a message, and sends the message back with one more header."""
    properties, body = take(channel, queue)
    assert body == bytes(i % 251 for i in range(300_000))
    assert vars(properties) == {
        "content_type": "image/png", "content_encoding": "identity", "delivery_mode": 2, "priority": 3,
        "correlation_id": "c-1", "reply_to": "replies", "expiration": "600000", "message_id": "m-1",
        "timestamp": 86400, "type": "photo", "user_id": "app", "app_id": "gallery", "cluster_id": None,
        "headers": {"text": "größe", "small": -7, "large": 1 << 40, "flag": True, "none": None,
                    "time": datetime.datetime(1970, 1, 2), "list": [1, "two"], "nested": {"a": 1}},
    }, vars(properties)
    properties.headers["price"] = decimal.Decimal("12.5")
    channel.basic_publish("", queue, body, properties, mandatory=True)


def tasks(channel: BlockingChannel, queue: str) -> None:
    """Works on one task, and pushes one without any properties."""
    properties, body = take(channel, queue)
    assert json.loads(body) == {"name": "for pika"}, body
    assert (properties.message_id, properties.content_type, properties.delivery_mode) == ("t-1", "application/json", 2)
    channel.basic_publish("", queue, json.dumps({"name": "from pika"}), mandatory=True)


def main(url: str, queue: str, scenario: str) -> None:
    with pika.BlockingConnection(pika.URLParameters(url)) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        {"echo": echo, "tasks": tasks}[scenario](channel, queue)


if __name__ == "__main__":
    main(*sys.argv[1:])
