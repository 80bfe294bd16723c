# SPDX-License-Identifier: Apache-2.0
"""The drill's incidents. A fault is a generator: it does the damage, yields the truth about it, and then repairs it."""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
from collections.abc import Callable, Iterator
from functools import partial

from systems import Process, System, authority, postgres_server, running, search, shop, sqlite
from verdict import Truth

Fault = Callable[[System], Iterator[Truth]]
PSQL = [str(postgres_server.PROGRAMS / "psql"), "-v", "ON_ERROR_STOP=1"]


def service(name: str, hurts: str, change: str = "") -> Truth:
    return Truth(rf"^{name}(?![\w-])", hurts, change)


def instance(name: str, label: str, hurts: str) -> Truth:
    return Truth(rf"^{name} .*\b{re.escape(label)}\b", hurts)


def database(system: System, name: str, hurts: str) -> Truth:
    return Truth(rf"\bdatabase of {name}\b|:{system.postgres.port}\b", hurts)


def partner(system: System, hurts: str) -> Truth:
    return Truth(re.escape(system.partner.address) + r"\b", hurts)


def psql(system: System, statements: str) -> None:
    authority.run(*PSQL, system.postgres.url, "-c", statements)


def frozen(system: System, name: str, hurts: str) -> Iterator[Truth]:
    instances = system.instances(name)
    last = instances[-1]
    running.suspend(last["pid"])
    yield instance(name, last["id"], hurts) if len(instances) > 1 else service(name, hurts)
    if last["pid"] in system.dev.children():  # unless the supervisor has replaced it
        os.kill(last["pid"], signal.SIGCONT)


def full_disk(system: System) -> Iterator[Truth]:
    volume = system.data / "services/payment"
    filler = pathlib.Path(f"/proc/{system.dev.pid}/root{volume}/filler")
    room = os.statvfs(filler.parent)
    assert room.f_blocks * room.f_frsize <= 32 << 20, "this is not the small disk"
    # The service may take some of that room first.
    with contextlib.suppress(OSError):
        filler.write_bytes(bytes(room.f_bavail * room.f_frsize))
    yield Truth(rf"\bdisk at {re.escape(str(volume))}", "order")
    filler.unlink()


def locked_database(system: System) -> Iterator[Truth]:
    with sqlite(system.data / "services/payment/payment.db") as payments:
        payments.execute("begin immediate")
        yield database(system, "payment", "order")


def slow_query(system: System) -> Iterator[Truth]:
    psql(system, """create function audit() returns trigger language plpgsql
                        as 'begin perform pg_sleep(1.2); return new; end';
                    create trigger audit after insert on payment.payments for each row execute function audit()""")
    yield database(system, "payment", "order")
    psql(system, "drop function audit cascade")


def misconfigured(system: System, milliseconds: int) -> Iterator[Truth]:
    system.configure("logistics", processing_time_ms=milliseconds)
    yield service("logistics", "order", change="shop/logistics|config")
    system.configure("logistics")


def poison_events(system: System) -> Iterator[Truth]:
    """The charges of two users in twenty can never be stored."""
    with sqlite(system.data / "services/payment/payment.db") as payments:
        payments.execute("""create trigger poison before insert on payments when new.user_id in ('u3', 'u7')
                            begin select json('not JSON'); end""")
        yield Truth(r"^(the database of )?payment\b", "order")
        payments.execute("drop trigger poison")
    if "shop.payment.commands" in system.ctl("dlq", "list"):
        system.ctl("dlq", "redrive", "shop.payment.commands", "payment", "--all", "--out-of-order")


def crashing_input(system: System) -> Iterator[Truth]:
    system.users.stars = ["five", "five", "five", "six"]
    yield service("reviews", "review")
    system.users.stars = ["five"]


def dead(system: System, name: str) -> Iterator[Truth]:
    system.install(name, "missing")
    os.kill(system.instances(name)[0]["pid"], signal.SIGKILL)
    yield service(name, "order")
    system.install(name, f"shop-{name}")


def bad_deployment(system: System) -> Iterator[Truth]:
    """A program that lacks its migration replaces the good one, without the checks of `ctl release`."""
    system.install("payment", "shop-payment-faulty")
    system.ctl("restart", "payment")
    yield service("payment", "account", change="payment")
    system.install("payment", "shop-payment")
    system.ctl("restart", "payment")


def route_typo(system: System) -> Iterator[Truth]:
    file = system.folder / "skerry.yaml"
    file.write_text(json.dumps(system.project).replace("/api/orders", "/api/ordrs"))
    yield service("gateway", "order", change="gateway applied")
    file.write_text(json.dumps(system.project))


def flagged(system: System, name: str, fault: str, hurts: str = "home") -> Iterator[Truth]:
    """One of the faults in storefront.py."""
    flag = system.folder / f"{name}.{fault}"
    flag.touch()
    yield service(name, hurts)
    flag.unlink()
    if fault.startswith("leaks"):
        system.ctl("restart", name)


def bad_instance(system: System) -> Iterator[Truth]:
    last = system.instances("storefront")[-1]
    flag = system.folder / f"{last['pid']}.fails"
    flag.touch()
    yield instance("storefront", last["id"], "home")
    flag.unlink()


def bad_partner(system: System, hurts: str, delay: float = 0, status: int = 200) -> Iterator[Truth]:
    system.partner.delay, system.partner.status = delay, status
    yield partner(system, hurts)
    system.partner.delay, system.partner.status = 0, 200


def expired_certificate(system: System) -> Iterator[Truth]:
    path = system.authority.path
    authority.run("openssl", "x509", "-req", "-in", path("partner.csr"), "-CA", path("ca.crt"), "-CAkey",
                  path("ca.key"), "-days", "0", "-extfile", path("partner.txt"), "-out", path("expired.crt"))
    system.partner.present(path("expired.crt"), path("partner.key"))
    yield partner(system, "dollars")
    system.partner.present(path("partner.crt"), path("partner.key"))


def postgres_down(system: System) -> Iterator[Truth]:
    system.postgres.process.stop(signal.SIGQUIT)
    system.postgres.process.close()
    yield database(system, "catalogue", "search")
    system.postgres.start()


def table_lock(system: System) -> Iterator[Truth]:
    with Process([*PSQL, system.postgres.url], stdin=subprocess.PIPE) as session:
        assert session.stdin
        session.stdin.write(b"begin; lock table catalogue.products;\n")
        session.stdin.flush()
        session.wait_for("LOCK TABLE")
        yield database(system, "catalogue", "search")


def damaged_shard(system: System) -> Iterator[Truth]:
    """One shard of two cannot start again. Searches succeed, with half of the products."""
    [file] = system.data.glob("services/index/slot-1/*.db")
    with sqlite(file) as shard:
        shard.execute("insert into vectors values (1000000, x'00')")
        os.kill(system.instances("index")[1]["pid"], signal.SIGKILL)
        yield service("index", "search")
        shard.execute("delete from vectors where id = 1000000")


events, python = partial(shop, mode="events"), partial(shop, python=True)
slow_partner = partial(bad_partner, hurts="quote", delay=4)

# The system, and then its faults. "Demo" names a feature flag of the OpenTelemetry demo.
INCIDENTS: dict[str, tuple[Callable[[System], list[str]], *tuple[Fault, ...]]] = {
    "frozen_instance": (shop, partial(frozen, name="inventory", hurts="")),
    "full_disk": (partial(shop, small_disk=True), full_disk),
    "descriptor_leak": (python, partial(flagged, name="storefront", fault="leaks_files")),
    "bad_instance": (python, bad_instance),
    "locked_database": (shop, locked_database),
    "locked_database_events": (events, locked_database),
    # Demo: kafkaQueueProblems.
    "slow_consumer": (events, partial(misconfigured, milliseconds=60_000)),
    "slow_partner": (python, slow_partner),
    "slow_query": (partial(shop, postgres=True), slow_query),
    "bad_configuration": (shop, partial(misconfigured, milliseconds=1200)),
    "crashing_input": (partial(shop, reviews=True), crashing_input),
    # Demo: adServiceHighCpu.
    "burning_handler": (python, partial(flagged, name="ads", fault="burns")),
    # Demo: recommendationServiceCacheFailure.
    "memory_leak": (python, partial(flagged, name="ads", fault="leaks_memory")),
    # Demo: adServiceFailure, which fails a tenth of the calls.
    "flaky_dependency": (python, partial(flagged, name="ads", fault="flaky")),
    # Demo: paymentServiceUnreachable.
    "dead_service": (shop, partial(dead, name="payment")),
    # Demo: paymentServiceFailure.
    "bad_deployment": (shop, bad_deployment),
    # incident.io's post-mortem of a bad event in its workers' queue.
    "poison_events": (events, poison_events),
    # Flagsmith's post-mortem of a database that needed a full restart.
    "postgres_down": (search, postgres_down),
    # GoCardless, "Zero-downtime Postgres migrations: the hard parts".
    "table_lock": (search, table_lock),
    "expired_certificate": (search, expired_certificate),
    "revoked_key": (python, partial(bad_partner, hurts="quote", status=401)),
    "frozen_model": (search, partial(frozen, name="embed", hurts="search")),
    "damaged_shard": (search, damaged_shard),
    "route_typo": (shop, route_typo),
    "lock_and_slow_partner": (python, locked_database, slow_partner),
    "dead_consumer_and_failing_ads": (partial(python, mode="events"), partial(dead, name="logistics"),
                                      partial(flagged, name="ads", fault="fails")),
    "certificate_and_shard": (search, expired_certificate, damaged_shard),
}
