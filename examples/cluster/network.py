# SPDX-License-Identifier: Apache-2.0
"""A network between the members of a cluster in which any member can be cut off, without root or a firewall.

Member N listens on 127.0.1.N and advertises 127.0.2.N. This relay listens on the advertised addresses, so all traffic
between members passes through it. Clients use the real addresses and still reach a member that is cut off.
"""

import asyncio
import contextlib
import functools
import os
import pathlib
import threading
from collections.abc import Callable

CHUNK_BYTES = 65536


def real_address(member: int) -> str:
    return f"127.0.1.{member}"


def advertised_address(member: int) -> str:
    return f"127.0.2.{member}"


def owns_connection(pid: int, local_port: int) -> bool:
    """Whether the process has the TCP socket with this local port. The source address does not tell who connected."""
    rows = (line.split() for line in pathlib.Path("/proc/net/tcp").read_text(encoding="ascii").splitlines()[1:])
    sockets = {f"socket:[{row[9]}]" for row in rows if row[1].endswith(f":{local_port:04X}")}
    with contextlib.suppress(OSError):
        for descriptor in os.scandir(f"/proc/{pid}/fd"):
            with contextlib.suppress(OSError):
                if os.readlink(descriptor) in sockets:
                    return True
    return False


class Datagrams(asyncio.DatagramProtocol):
    def __init__(self, receive: Callable[[bytes, str], None]) -> None:
        self.receive = receive

    def datagram_received(self, data: bytes, addr: tuple[str, int]) -> None:
        self.receive(data, addr[0])


class Network:
    """Relays TCP and UDP on the given ports, on a thread of its own, until the program ends."""

    def __init__(self, members: list[int], ports: list[int]) -> None:
        self.pids: dict[int, int] = {}
        self.cut_off: set[int] = set()
        self._members = {real_address(member): member for member in members}
        self._senders: dict[tuple[int, int], asyncio.DatagramTransport] = {}
        loop = asyncio.new_event_loop()
        for member in members:
            for port in ports:
                loop.run_until_complete(self._listen(member, port))
        threading.Thread(target=loop.run_forever, daemon=True).start()

    def _is_cut(self, source: int | None, target: int) -> bool:
        return source != target and (source in self.cut_off or target in self.cut_off)

    def _member_with_port(self, local_port: int) -> int | None:
        return next((member for member, pid in list(self.pids.items()) if owns_connection(pid, local_port)), None)

    async def _listen(self, member: int, port: int) -> None:
        address = advertised_address(member)
        await asyncio.start_server(functools.partial(self._relay_connection, member, port), address, port)
        self._senders[member, port], _ = await asyncio.get_running_loop().create_datagram_endpoint(
            lambda: Datagrams(functools.partial(self._relay_datagram, member, port)), (address, port))

    def _relay_datagram(self, target: int, port: int, data: bytes, sender: str) -> None:
        source = self._members.get(sender)
        if source is not None and not self._is_cut(source, target):
            # Sent from the source's advertised address, so that the reply comes through the relay too.
            self._senders[source, port].sendto(data, (real_address(target), port))

    async def _relay_connection(self, target: int, port: int, reader: asyncio.StreamReader,
                                writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError):
            source_port = writer.get_extra_info("peername")[1]
            # With many sockets on the machine this takes long enough to hold up the members' heartbeats.
            source = await asyncio.to_thread(self._member_with_port, source_port)
            far_reader, far_writer = await asyncio.open_connection(real_address(target), port)

            async def copy(origin: asyncio.StreamReader, destination: asyncio.StreamWriter) -> None:
                with contextlib.closing(destination), contextlib.suppress(OSError):
                    while data := await origin.read(CHUNK_BYTES):
                        # As on a real network, the data is not refused. It arrives once the link is back.
                        while self._is_cut(source, target):
                            await asyncio.sleep(0.1)  # tidy: allow(sleep) polls for the link
                        destination.write(data)
                        await destination.drain()

            await asyncio.gather(copy(reader, far_writer), copy(far_reader, writer))
