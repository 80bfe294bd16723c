# SPDX-License-Identifier: Apache-2.0
"""The leader of a consumer group that assigns no partitions, like one whose broker does not know the topics yet."""

import io
import struct

from broker import wait_until
from wire_client import WireClient, array, int32, string

FIND_COORDINATOR, JOIN_GROUP, HEARTBEAT, LEAVE_GROUP, SYNC_GROUP = 10, 11, 12, 13, 14
REBALANCE_IN_PROGRESS = 27
SESSION_MS = 60_000
# Version 0 of a subscription and of an assignment, both without topics and user data.
NO_TOPICS = int32(10) + b"\0\0" + array() + int32(0)


class ForgetfulLeader:
    def __init__(self, client: WireClient, group: str) -> None:
        self.client, self.group, self.member, self.generation = client, string(group), "", 0
        client.call(FIND_COORDINATOR, 0, self.group)
        wait_until("the group has a coordinator", self.lead)

    def lead(self) -> bool:
        """Joins the group and, if that succeeds, gives every member an empty assignment."""
        request = self.group + int32(SESSION_MS) + string(self.member) + string("consumer")
        response = io.BytesIO(self.client.call(JOIN_GROUP, 0, request + array(string("range") + NO_TOPICS)))

        def sized(width: int) -> bytes:
            return response.read(int.from_bytes(response.read(width), "big"))

        error, self.generation = struct.unpack(">hi", response.read(6))
        if error:
            return False
        _, leader, self.member = (sized(2).decode() for _ in range(3))
        assert leader == self.member
        members = [(sized(2).decode(), sized(4)) for _ in range(int.from_bytes(response.read(4), "big"))]
        assignments = array(*(string(member) + NO_TOPICS for member, _ in members))
        return self.client.call(SYNC_GROUP, 0, self.identity() + assignments)[:2] == b"\0\0"

    def identity(self) -> bytes:
        return self.group + int32(self.generation) + string(self.member)

    def wait_for_rebalance(self) -> None:
        wait_until("a rebalance", lambda: self.client.call(HEARTBEAT, 0, self.identity())[1] == REBALANCE_IN_PROGRESS)

    def leave(self) -> None:
        self.client.call(LEAVE_GROUP, 0, self.group + string(self.member))
