# SPDX-License-Identifier: Apache-2.0
"""A minimal Kafka client for arranging tests: much faster than starting one of Kafka's Java tools for each step.

It talks plaintext to a single broker, and every topic has one partition.
"""

import socket
import struct
import time
import uuid

from broker import COMMAND_LIMIT_SECONDS, wait_until

PRODUCE, OFFSET_FETCH, CREATE_TOPICS, DELETE_TOPICS, DELETE_RECORDS = 0, 9, 19, 20, 21
SASL_HANDSHAKE, DESCRIBE_ACLS, CREATE_ACLS, DESCRIBE_CONFIGS, SASL_AUTHENTICATE = 17, 29, 30, 32, 36
UNKNOWN_TOPIC, NOT_LEADER, TOPIC_EXISTS = 3, 6, 36
# The settings of a topic that is compacted at every opportunity.
EAGER_COMPACTION = {"cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0"}
TOPIC, GROUP = 2, 3
READ, WRITE, CREATE = 3, 4, 5
LITERAL, PREFIXED, ALLOW = 3, 4, 3


def int32(number: int) -> bytes:
    return struct.pack(">i", number)


TIMEOUT = int32(COMMAND_LIMIT_SECONDS * 1000)


def string(text: str) -> bytes:
    return struct.pack(">h", len(text)) + text.encode()


def array(*items: bytes) -> bytes:
    return int32(len(items)) + b"".join(items)


def varint(number: int) -> bytes:
    rest, encoded = number * 2, bytearray()
    while rest > 0x7F:
        encoded.append(rest & 0x7F | 0x80)
        rest >>= 7
    return bytes(encoded) + bytes([rest])


def sized(data: bytes) -> bytes:
    return varint(len(data)) + data


def crc32c(data: bytes) -> int:
    table = list(range(256))
    for _ in range(8):
        table = [entry >> 1 ^ (0x82F63B78 if entry & 1 else 0) for entry in table]
    crc = 0xFFFFFFFF
    for byte in data:
        crc = table[(crc ^ byte) & 0xFF] ^ crc >> 8
    return crc ^ 0xFFFFFFFF


def event(index: int, key: str, text: str, padding: int) -> bytes:
    """A record with a CloudEvent of a StringValue. The padding is an unknown protobuf field of that many bytes."""
    value = b"\x0a" + bytes([len(text)]) + text.encode() + b"\x12" + varint(padding // 2) + bytes(padding // 2 * 2)
    headers = {"ce_specversion": "1.0", "ce_id": str(uuid.uuid4()), "ce_source": "test",
               "ce_type": "google.protobuf.StringValue", "content-type": "application/protobuf"}
    encoded = b"".join(sized(name.encode()) + sized(content.encode()) for name, content in headers.items())
    return sized(b"\0\0" + varint(index) + sized(key.encode()) + sized(value) + varint(len(headers)) + encoded)


def batch(records: list[bytes]) -> bytes:
    now = int(time.time() * 1000)
    body = struct.pack(">hiqqqhi", 0, len(records) - 1, now, now, -1, -1, -1) + array(*records)
    return struct.pack(">qiibI", 0, len(body) + 9, -1, 2, crc32c(body)) + body


def field_after(response: bytes, name: str, layout: str) -> int:
    """The number that `layout` describes, counted from the end of a name in the response."""
    return struct.unpack_from(layout, response.partition(string(name))[2])[0]


class WireClient:
    def __init__(self, address: str) -> None:
        self.address = address

    def call(self, api: int, version: int, body: bytes) -> bytes:
        host, port = self.address.split(":")
        request = struct.pack(">hhi", api, version, 1) + string("test") + body
        with socket.create_connection((host, int(port)), COMMAND_LIMIT_SECONDS) as connection:
            connection.sendall(int32(len(request)) + request)
            with connection.makefile("rb") as stream:
                return stream.read(int.from_bytes(stream.read(4), "big"))[4:]

    def create_topic(self, topic: str, settings: dict[str, str] | None = None) -> None:
        configs = [string(name) + string(value) for name, value in (settings or {}).items()]
        spec = string(topic) + struct.pack(">ih", 1, 1) + array() + array(*configs)
        response = self.call(CREATE_TOPICS, 2, array(spec) + TIMEOUT + b"\0")
        assert field_after(response, topic, ">h") in (0, TOPIC_EXISTS), response

    def delete_topic(self, topic: str) -> None:
        response = self.call(DELETE_TOPICS, 1, array(string(topic)) + TIMEOUT)
        assert field_after(response, topic, ">h") == 0, response

    def delete_records(self, topic: str, before: int) -> None:
        response = self.call(DELETE_RECORDS, 0, array(string(topic) + array(struct.pack(">iq", 0, before))) + TIMEOUT)
        assert field_after(response, topic, ">16xh") == 0, response

    def publish(self, topic: str, texts: list[str], key: str = "key", padding: int = 0) -> None:
        data = batch([event(index, key, text, padding) for index, text in enumerate(texts)])
        body = struct.pack(">hh", -1, -1) + TIMEOUT + array(string(topic) + array(int32(0) + int32(len(data)) + data))

        def stored() -> bool:
            code = field_after(self.call(PRODUCE, 3, body), topic, ">8xh")
            assert code in (0, UNKNOWN_TOPIC, NOT_LEADER), code
            return code == 0

        wait_until(f"{topic} accepts records", stored)

    def committed(self, topic: str, group: str) -> int | None:
        """-1 without a commit; None while the group coordinator is starting."""
        response = self.call(OFFSET_FETCH, 1, string(group) + array(string(topic) + array(int32(0))))
        return field_after(response, topic, ">8xq") if string(topic) in response else None

    def setting(self, topic: str, name: str) -> str | None:
        """None if the topic does not exist."""
        response = self.call(DESCRIBE_CONFIGS, 1, array(bytes([TOPIC]) + string(topic) + array(string(name))) + b"\0")
        rest = response.partition(string(name))[2]
        return rest[2:2 + int.from_bytes(rest[:2], "big")].decode() if rest else None

    def allow(self, user: str, resource: int, name: str, *operations: int, exactly: bool = False) -> None:
        """`name` is a prefix, unless it is meant `exactly`; "*" stands for every name. Waits until the rules apply."""
        pattern = LITERAL if exactly or name == "*" else PREFIXED
        for operation in operations:
            acl = bytes([resource]) + string(name) + bytes([pattern]) + string(f"User:{user}") + string("*")
            acl += bytes([operation, ALLOW])
            response = self.call(CREATE_ACLS, 1, array(acl))
            assert response[8:10] == b"\0\0", response
            wait_until("the broker knows the ACL", lambda acl=acl: string(name) in self.call(DESCRIBE_ACLS, 1, acl))
