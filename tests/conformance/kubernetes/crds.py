#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The custom resource definitions of Knative, KEDA and cert-manager, from their Go modules, in build/peers/crds.

    crds.py fetch

Knative's Kafka definitions are not in these modules. SKERRY_TEST_CRDS may name a folder with further definitions.
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

FOLDER = Path(__file__).resolve().parents[3] / "build/peers/crds"
SKIPPED = 77
MODULES = {
    "knative.dev/serving@v0.48.2": ("h1:CdPvTytMt1wGoKI9hsM5QU1bolUIwkhBGbGojx2l4f4=",
                                    ["config/core/300-resources/service.yaml"]),
    "knative.dev/eventing@v0.48.0": ("h1:jBwRXnhhfJ4S5EfBSgkhJzqtcfOIr8kfG1qoaXX56KA=",
                                     ["config/core/resources/broker.yaml", "config/core/resources/trigger.yaml"]),
    "github.com/kedacore/keda/v2@v2.18.0": ("h1:ttR223fii/4QJ0YvtrhcWHaEoezByb/t5CeFopjl6EI=",
                                            ["config/crd/bases/keda.sh_scaledobjects.yaml",
                                             "config/crd/bases/keda.sh_triggerauthentications.yaml"]),
    "github.com/cert-manager/cert-manager@v1.19.1": ("h1:Txh8L/nLWTDcb7ZnXuXbTe15BxQnLbLirXmbNk0fGgY=",
                                                     ["deploy/crds/cert-manager.io_certificates.yaml",
                                                      "deploy/crds/cert-manager.io_issuers.yaml"]),
}
FILES = [FOLDER / Path(path).name for _, paths in MODULES.values() for path in paths]


def files() -> list[Path]:
    if not all(path.is_file() for path in FILES):
        print("skipped: the custom resource definitions are missing; ./dev conformance fetches them")
        sys.exit(SKIPPED)
    more = os.environ.get("SKERRY_TEST_CRDS")
    return FILES + (sorted(Path(more).glob("*.yaml")) if more else [])


def fetch() -> None:
    if all(path.is_file() for path in FILES):
        return
    FOLDER.mkdir(parents=True, exist_ok=True)
    for name, (checksum, paths) in MODULES.items():
        with tempfile.TemporaryDirectory() as folder:
            download = subprocess.run(["go", "mod", "download", "-json", name], cwd=folder, stdout=subprocess.PIPE,
                                      check=False)
        module = json.loads(download.stdout or "{}")
        if module.get("Sum") != checksum:
            sys.exit(f"cannot fetch {name}: {module.get('Error', 'the checksum differs')}")
        for path in paths:
            shutil.copyfile(Path(module["Dir"], path), FOLDER / Path(path).name)


if __name__ == "__main__":
    if sys.argv[1:] != ["fetch"]:
        sys.exit(__doc__)
    fetch()
