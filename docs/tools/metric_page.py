# SPDX-License-Identifier: Apache-2.0
"""The reference of metrics, from the calls that register them with a name and a help text."""

import itertools
import re
from collections.abc import Iterator
from typing import NamedTuple

from messages import cpp_strings
from tree import File, Tree

HEAD = """# Index of metrics

Look up a metric here, and then chart it or query it:

```
$ skerry ctl query 'sum by (job) (rate(http_server_request_duration_seconds_count[1m]))'
```

Each process serves its metrics at `/metrics` on its admin port, and has only those of the parts that it uses. A
histogram has the series `NAME_bucket`, `NAME_sum` and `NAME_count`.

The collector adds series of its own: `up` and `scrape_*` for [each scrape](../operate/observability.md), and
`traces_spanmetrics_*`, `traces_service_graph_*` and `skerry_anomaly_score`
[from traces](../operate/observability.md).
"""
# By the folder that registers the metric. Any other folder is listed under its own name.
TITLES = {
    "platform/sidecar": "Sidecars", "platform/collector": "The collector",
    "platform/etcd": "The registry", "platform/gateway": "The gateway", "platform/kafka": "The broker",
    "skerry/amqp": "AMQP", "skerry/grpc": "gRPC", "skerry/http": "HTTP", "skerry/net": "TLS", "skerry/otlp": "OTLP",
    "skerry/schedule": "Recurring jobs", "platform/backup": "Backups",
    "platform/supervisor": "Commands and the machine",
    "skerry/queue": "Work queues", "skerry/saga": "Sagas", "skerry/sql": "SQL", "skerry/telemetry": "Every process"}
# What stands before the name: a call such as gauge_callback(, or the type in a snapshot.
BEFORE = re.compile(r"\b(?:(counter|gauge|histogram)(?:s|_callback)?\(|MetricType::k(\w+),)\s*(prefix \+ )?$")
SNAPSHOT = re.compile(r"MetricSnapshot \w+\{$")
GRPC_PREFIXES = ("grpc_client", "grpc_server")


class Metric(NamedTuple):
    name: str
    type: str
    help: str


def metrics_in(file: File) -> Iterator[Metric]:
    for (at, name), (help_at, text) in itertools.pairwise(cpp_strings(file)):
        if not re.fullmatch(r"[a-z0-9_]+", name) or "_" not in name:
            continue
        before = file.code[max(0, at - 120):at]
        text = text.replace('\\"', '"')
        if call := BEFORE.search(before):
            if not re.fullmatch(r'" *",\s*', file.code[at:help_at]):
                raise SystemExit(f"{file.path}: give {name} a literal help text, for docs/reference/metrics.md")
            for prefix in GRPC_PREFIXES if call[3] else ("",):
                yield Metric(prefix + name, (call[1] or call[2]).lower(), text)
        elif SNAPSHOT.search(before) and (kind := re.search(r"MetricType::k(\w+)", file.code[help_at:])):
            yield Metric(name, kind[1].lower(), text)


def page(tree: Tree) -> str:
    groups: dict[str, dict[str, Metric]] = {}
    for file in tree.cpp:
        if file.path.startswith(("skerry/", "platform/", "cmd/")) and not file.is_test and "etric" in file.text:
            folder = "/".join(file.path.split("/")[:2])
            title = TITLES.get(folder, folder.partition("/")[2].capitalize())
            for metric in metrics_in(file):
                groups.setdefault(title, {})[metric.name] = metric
    lines = [HEAD]
    for title in sorted(groups, key=str.lower):
        lines += [f"## {title}\n", "| metric | type | meaning |", "|---|---|---|"]
        for metric in sorted(groups[title].values()):
            meaning = metric.help.replace("|", "\\|").replace("<", "&lt;")
            lines.append(f"| `{metric.name}` | {metric.type} | {meaning} |")
        lines.append("")
    return "\n".join(lines)
