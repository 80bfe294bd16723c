# SPDX-License-Identifier: Apache-2.0
"""Figures whose peer is a target that they must stay below."""

import json
import statistics
from pathlib import Path

Figure = dict[str, str | float]


def figure(name: str, unit: str, values: list[float], target: float) -> Figure:
    """Prints the median of the values beside the target, and returns it as one object of the result."""
    ours = statistics.median(values)
    # Nothing at all is below every target, and JSON has no infinity.
    ratio = target / max(ours, target / 1000)
    print(f"{name:<42} {ours:>8.2f} {unit} ({min(values):.2f} to {max(values):.2f})   target {target}   "
          f"ratio {ratio:.2f}", flush=True)
    return {"name": name, "unit": unit, "ours": round(ours, 3), "peer": target, "peer_name": "target",
            "ratio": round(ratio, 3)}


def write_figures(benchmark: str, figures: list[Figure]) -> None:
    result = Path(f"build/bench/{benchmark}.json")
    result.parent.mkdir(parents=True, exist_ok=True)
    result.write_text(json.dumps(figures, indent=2) + "\n")
