# SPDX-License-Identifier: Apache-2.0
"""The shop by events on PostgreSQL: what its start, its orders and its idling cost.

Each number of instances has a database and a session of its own. The figures per order include the idle work of the
same time, and processor time includes the platform and PostgreSQL.

Each phase begins with a vacuum. As in a database that has run for a while, the planner then knows which tables are
nearly empty and scans them, which makes serializable transactions conflict.
"""

import argparse
import contextlib
import json
import math
import subprocess
import tempfile
import urllib.request
from collections.abc import Callable
from pathlib import Path

import shop_load
from dev_session import SKERRY, Session
from postgres_work import CountingPostgres, Work
from processes import wait_until
from shop_project import NO_TIMES_MS, project_text
from targets import Figure, figure

PHASES = ("start", "lone", "idle", "burst", "rebalance")
LONE_ORDERS_PER_SECOND = 4
CALLERS = 16
# Each gets one more instance in the middle of a burst. The start of those instances counts too.
REBALANCED = ("order", "payment")
# Bookkeeping that follows the last order still belongs to it.
SETTLE_SECONDS = 1.5
LIMIT_SECONDS = 600
GOALS_OF_ONE_INSTANCE = {("start", "failures"): 0.05, ("lone", "writing transactions"): 12.0,
                         ("idle", "statements"): 10.0}
GOAL_OF_THREE_AGAINST_ONE = 1.2
UNITS = {"start": "per event", "idle": "per second"}

# By phase and quantity.
Costs = dict[tuple[str, str], float]


def add_options(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("on PostgreSQL")
    group.add_argument("--instances", type=int, nargs="+", choices=(1, 3), default=[1, 3], help="of each service")
    group.add_argument("--phases", nargs="+", choices=PHASES, default=PHASES, help="what to measure")
    group.add_argument("--quick", action="store_true", help="half the orders and seconds in each phase")
    group.add_argument("--warm-up", type=int, default=100, metavar="N", help="orders after the start that do not count")
    group.add_argument("--statements", type=int, default=0, metavar="N",
                       help="print the N most frequent statements of each phase, and the N that fail most often")


class Shop:
    """The method of a phase returns the number of events, orders or seconds that share its cost."""

    def __init__(self, stack: contextlib.ExitStack, database: CountingPostgres, instances: int) -> None:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        project = folder / "skerry.yaml"
        project.write_text(f"platform: {json.dumps({'database': database.url})}\n"
                           + project_text("events", NO_TIMES_MS, dict.fromkeys([*NO_TIMES_MS, "order"], instances)))
        self.session = stack.enter_context(Session(str(project), str(folder / "data")))
        self._database = database
        self._instances = instances
        self._orders = shop_load.operations()[0]
        self._placed = 0

    def start(self, vacuum: bool) -> int:
        """The order service copies the catalogue, by events that are independent of each other."""
        events = shop_load.lines_of(shop_load.USERS_FILE) + shop_load.lines_of(shop_load.PRODUCTS_FILE)
        query = 'select (select count(*) from "order".known_users) + (select count(*) from "order".known_products)'
        if vacuum:
            exists = "select count(*) from pg_tables where tablename = 'known_products'"
            self.session.process.wait_until("the first event is handled",
                                            lambda: self._database.number(exists) and self._database.number(query))
            self._database.run("vacuum")
        self.session.seconds_to_ready()
        wait_until("the catalogue is copied", lambda: self._database.number(query) == events, LIMIT_SECONDS)
        self._wait_for_members("order", self._instances)
        return events

    def idle(self, seconds: int) -> int:
        self.session.idle(seconds)
        return seconds

    def complete(self, orders: int, per_second: float = math.inf) -> int:
        self._place(orders, per_second)
        wait_until("the orders are completed", self._is_done, LIMIT_SECONDS)
        self.session.idle(SETTLE_SECONDS)
        return orders

    def rebalance(self, orders: int) -> int:
        self._place(orders // 2)
        for service in REBALANCED:
            subprocess.run([SKERRY, "ctl", "scale", service, str(self._instances + 1), "--data", self.session.data],
                           check=True, stdout=subprocess.DEVNULL)
        self.complete(orders - orders // 2)
        for service in REBALANCED:
            self._wait_for_members(service, self._instances + 1)
        return orders

    def _place(self, orders: int, per_second: float = math.inf) -> None:
        shop_load.paced_latencies(self.session.endpoints()["gateway"], self._orders, orders, per_second, CALLERS)
        self._placed += orders

    def _is_done(self) -> bool:
        states = {state: int(count) for state, count
                  in self._database.run('select state, count(*) from "order".orders group by state')}
        if "cancelled" in states:
            raise RuntimeError(f"{states['cancelled']} orders were cancelled")
        return states.get("completed", 0) == self._placed

    def _wait_for_members(self, group: str, members: int) -> None:
        def is_stable() -> bool:
            url = f"{self.session.endpoints()['dashboard']}/api/events/groups/{group}"
            with urllib.request.urlopen(url, timeout=shop_load.LIMIT_SECONDS) as response:
                found = json.load(response)
            return (found["state"], found["member_count"]) == ("Stable", members)

        wait_until(f"the group {group} has {members} members", is_stable, interval=0.5)


def report(phase: str, work: Work, per: int, statements: int) -> Costs:
    totals = {"writing transactions": work.commits + work.aborts, "commits": work.commits,
              "statements": work.statements.total(), "failures": work.failures.total(),
              "processor ms": 1000 * work.processor_seconds}
    print(f"  {phase + ', ' + UNITS.get(phase, 'per order'):<21}"
          + "".join(f"{total / per:>9.2f} {name}" for name, total in totals.items()) + f"   in {work.seconds:.1f} s",
          flush=True)
    work.print_most_frequent(statements, per)
    return {(phase, name): total / per for name, total in totals.items()}


def measure(instances: int, options: argparse.Namespace) -> Costs:
    print(f"PostgreSQL, instances of each service: {instances}", flush=True)
    seconds, burst = (5, 100) if options.quick else (10, 200)
    with contextlib.ExitStack() as stack:
        database = CountingPostgres(stack)
        with database.count() as work:
            shop = Shop(stack, database, instances)
            events = shop.start(vacuum="start" in options.phases)
        work.processor_seconds += shop.session.processor_seconds()
        costs = report("start", work, events, options.statements) if "start" in options.phases else {}
        loads: dict[str, Callable[[], int]] = {
            "lone": lambda: shop.complete(seconds * LONE_ORDERS_PER_SECOND, LONE_ORDERS_PER_SECOND),
            "idle": lambda: shop.idle(seconds),
            "burst": lambda: shop.complete(burst),
            "rebalance": lambda: shop.rebalance(burst)}
        phases = [phase for phase in loads if phase in options.phases]
        for placed in range(0, options.warm_up if phases else 0, burst):
            shop.complete(min(burst, options.warm_up - placed))
        for phase in phases:
            database.run("vacuum analyze")
            with database.count(shop.session.processor_seconds) as work:
                per = loads[phase]()
            costs |= report(phase, work, per, options.statements)
        return costs


def three_against_one(three: Costs, one: Costs) -> list[Figure]:
    figures: list[Figure] = []
    for (phase, what), ours in three.items():
        name, peer = f"PostgreSQL, {phase}: {what}", one[phase, what]
        # A count can be 0, and JSON has no infinity.
        times = max(ours, 0.001) / max(peer, 0.001)
        print(f"{name:<46} {ours:>8.2f} with three   {peer:>8.2f} with one   {times:.2f} times")
        figures.append({"name": name, "unit": UNITS.get(phase, "per order"), "ours": round(ours, 3),
                        "peer": round(peer, 3), "peer_name": "one instance", "ratio": round(1 / times, 3)})
    return figures + [figure(f"{phase}: processor, three against one", "times", [three[key] / one[key]],
                             GOAL_OF_THREE_AGAINST_ONE)
                      for phase in ("burst", "rebalance") if (key := (phase, "processor ms")) in one]


def postgres_figures(options: argparse.Namespace) -> list[Figure]:
    costs = {instances: measure(instances, options) for instances in options.instances}
    figures = three_against_one(costs[3], costs[1]) if len(costs) == 2 else []
    return figures + [figure(f"{phase}: {what}, one instance", UNITS.get(phase, "per order"), [costs[1][phase, what]],
                             goal)
                      for (phase, what), goal in GOALS_OF_ONE_INSTANCE.items() if (phase, what) in costs.get(1, {})]
