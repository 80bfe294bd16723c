# SPDX-License-Identifier: Apache-2.0
"""The project file of the shop's benchmark."""

import json

# By calls an order takes the first three of them and the longest of the others: 380 ms.
SERVICE_TIMES_MS = {"user": 20, "inventory": 30, "payment": 30, "points": 210, "logistics": 300}
NO_TIMES_MS = dict.fromkeys(SERVICE_TIMES_MS, 0)
# The services that answer their operation by events.
WITH_MODES = ("order", "points", "logistics")
ROUTES = {"/api/orders": "order", "/api/points": "points", "/api/shipments": "logistics"}


def project_text(mode: str, times: dict[str, int], instances: dict[str, int]) -> str:
    """A project file: the shop in this mode. JSON is YAML."""
    services = []
    for name in [*times, "order"]:
        config: dict[str, int | str] = {"processing_time_ms": times[name]} if name in times else {}
        if name in WITH_MODES:
            config["mode"] = mode
        services.append({"name": name, "program": f"shop-{name}", "instances": instances.get(name, 1),
                         "config": config})
    routes = [{"path_prefix": path, "methods": ["GET", "POST"], "service": service}
              for path, service in ROUTES.items()]
    return f"gateway: {json.dumps({'routes': routes})}\nservices: {json.dumps(services)}\n"
