# SPDX-License-Identifier: Apache-2.0
"""A seeded schedule of faults, and its execution on the processes of shop_machines.py.

The faults are dealt from a shuffled deck with one card for each victim and action, so six rounds cover them all. An
SQLite database has no process: it is frozen by holding its write lock, and killed by killing all its users.
"""

import concurrent.futures
import contextlib
import dataclasses
import functools
import random
import sqlite3
import threading
import time
from collections.abc import Callable, Iterator

import running
from shop_machines import MACHINES, SERVICES, Shop, Target

VICTIMS = ("broker", "database", "machine", *SERVICES)
ACTIONS = ("kill", "freeze")
FAULTS_PER_ROUND = 3
# All faults of a round begin within this time, while its orders are in progress.
MAX_DELAY_SECONDS = 0.3
MAX_DOWN_SECONDS = 1.5
# Half of the freezes are short. The others outlast the relay's lease (5 s) and a consumer's session (6 s).
LONG_FREEZE_SECONDS = (6.5, 8.0)


@dataclasses.dataclass(frozen=True)
class Fault:
    action: str
    victim: str
    # Whose instance or whose machine it is, and whose SQLite file.
    machine: str
    service: str
    delay: float
    duration: float


def deal(chance: random.Random) -> Iterator[Fault]:
    while True:
        cards = [(action, victim) for action in ACTIONS for victim in VICTIMS]
        chance.shuffle(cards)
        for action, victim in cards:
            is_long = action == "freeze" and chance.random() < 0.5
            yield Fault(action, victim, chance.choice(MACHINES), chance.choice(SERVICES[1:]),
                        chance.uniform(0, MAX_DELAY_SECONDS),
                        chance.uniform(*LONG_FREEZE_SECONDS) if is_long else chance.uniform(0.1, MAX_DOWN_SECONDS))


def schedule(seed: int, rounds: int) -> list[list[Fault]]:
    faults = deal(random.Random(seed))
    return [[next(faults) for _ in range(FAULTS_PER_ROUND)] for _ in range(rounds)]


def targets(shop: Shop, fault: Fault) -> list[Target]:
    if fault.victim == "broker":
        return [shop.broker]
    if fault.victim == "machine":
        return [shop.instances[service, fault.machine] for service in SERVICES]
    if fault.victim != "database":
        return [shop.instances[fault.victim, fault.machine]]
    return [shop.server] if shop.server else [shop.instances[fault.service, machine] for machine in MACHINES]


def run_round(shop: Shop, faults: list[Fault]) -> None:
    """Returns when everything runs again. A target that two faults hit at once is left to the earlier one."""
    steps: list[tuple[float, Callable[[], None]]] = []
    taken: list[Target] = []
    locks = []
    for fault in sorted(faults, key=lambda fault: fault.delay):
        end = fault.delay + fault.duration
        if (fault.action, fault.victim) == ("freeze", "database") and not shop.server:
            locks.append(fault)
            continue
        for target in targets(shop, fault):
            if target not in taken:
                taken.append(target)
                steps += ([(fault.delay, target.kill), (end, target.start)] if fault.action == "kill" else
                          [(fault.delay, target.freeze), (end, target.resume)])
    begun = time.monotonic()
    # In threads, because a frozen instance may hold the lock until a later step resumes it.
    with concurrent.futures.ThreadPoolExecutor(FAULTS_PER_ROUND) as pool:
        locked = pool.map(functools.partial(hold_write_lock, shop), locks)
        for due, step in sorted(steps, key=lambda step: step[0]):
            threading.Event().wait(begun + due - time.monotonic())
            step()
        list(locked)


def hold_write_lock(shop: Shop, fault: Fault) -> None:
    threading.Event().wait(fault.delay)
    path = shop.data / "services" / fault.service / f"{fault.service}.db"
    with contextlib.closing(sqlite3.connect(path, timeout=running.LIMIT_SECONDS, isolation_level=None)) as database:
        database.execute("begin immediate")
        threading.Event().wait(fault.duration)
