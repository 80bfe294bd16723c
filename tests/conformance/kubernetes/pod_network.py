# SPDX-License-Identifier: Apache-2.0
"""The network of a test's cluster: a namespace for each pod, routed through the test's own, with no way out."""

import itertools
import os
import subprocess
import sys
from typing import Any

import running

ISOLATED = "KUBERNETES_TEST_IS_ISOLATED"


def run(*command: object, **options: Any) -> str:
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False, timeout=600,
                          **options)
    assert done.returncode == 0, f"{command} ended with {done.returncode}:\n{done.stdout}{done.stderr}"
    return str(done.stdout)


def isolate() -> None:
    """Starts the script again with a network, mounts and processes of its own, all of which end with it."""
    unshare = ["unshare", "--net", "--mount", "--pid", "--kill-child", "--mount-proc"]
    if os.environ.get(ISOLATED) and os.getpid() == 1:
        run("mount", "-t", "tmpfs", "tmpfs", "/run")
        run("ip", "link", "set", "lo", "up")
        for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
            del os.environ[name]
    elif subprocess.call([*unshare, "true"]) == 0:
        os.execvpe("unshare", [*unshare, sys.executable, "-B", *sys.argv], os.environ | {ISOLATED: "1"})
    else:
        print("skipped: network namespaces need root")
        sys.exit(running.SKIPPED)


def selects(selector: Any, labels: dict[str, str]) -> bool:
    expressions = selector.get("matchExpressions", [])
    assert all(one["operator"] == "In" for one in expressions), selector
    return (selector.get("matchLabels", {}).items() <= labels.items()
            and all(labels.get(one["key"]) in one["values"] for one in expressions))


class PodNetwork:
    def __init__(self, ipv6: bool) -> None:
        self.ipv6 = ipv6
        self.prefix, self.services = ("fd77::", "fd78::/112") if ipv6 else ("10.77.0.", "10.78.0.0/24")
        self.node = self.prefix + "1"
        self.numbers = itertools.count(2)
        self.applied = ""
        run("sysctl", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1", "net.ipv6.conf.default.accept_dad=0")
        self.ip("link add name node type veth peer name nowhere", "link set node up", "link set nowhere up",
                f"address add {self.node} dev node", f"route add {self.services} dev node")

    def ip(self, *lines: str, namespace: str = "") -> None:
        run("ip", "-6" if self.ipv6 else "-4", *(["-n", namespace] if namespace else []), "-batch", "-",
            input="\n".join(lines))

    def host(self, address: str) -> str:
        return f"[{address}]" if self.ipv6 else address

    def add_pod(self) -> str:
        """Returns the pod's address, which is also the name of its namespace."""
        number = next(self.numbers)
        address, link = f"{self.prefix}{number}", f"pod{number}"
        self.ip(f"netns add {address}")
        run("ip", "netns", "exec", address, "sysctl", "net.ipv6.conf.default.accept_dad=0")
        self.ip(f"link add name {link} type veth peer name eth0 netns {address}", f"link set {link} up",
                f"address add {self.node} dev {link}", f"route add {address} dev {link}")
        self.ip("link set lo up", "link set eth0 up", f"address add {address} dev eth0",
                f"route add {self.node} dev eth0", f"route add default via {self.node}", namespace=address)
        return address

    def enforce(self, policies: list[Any], pods: dict[str, Any]) -> None:
        """Does a network plugin's work for ingress rules. `pods` has the metadata of each address."""
        def is_peer(peer: Any, home: str, pod: Any) -> bool:
            spaces = peer.get("namespaceSelector", {"matchLabels": {"kubernetes.io/metadata.name": home}})
            return (selects(spaces, {"kubernetes.io/metadata.name": pod["namespace"]})
                    and selects(peer.get("podSelector", {}), pod["labels"]))

        allowed, refused = ["-m conntrack --ctstate ESTABLISHED,RELATED"], set()
        for policy, (target, pod) in itertools.product(policies, pods.items()):
            home = policy["metadata"]["namespace"]
            assert policy["spec"]["policyTypes"] == ["Ingress"]
            if not is_peer(policy["spec"], home, pod):
                continue
            refused.add(target)
            for rule in policy["spec"]["ingress"]:
                sources = [f"-s {address}" for address, other in pods.items()
                           if any(is_peer(peer, home, other) for peer in rule["from"])] if "from" in rule else [""]
                ports = [f"-p tcp --dport {port['port']}" for port in rule.get("ports", [])] or [""]
                allowed += [f"-d {target} {source} {port}" for source in sources for port in ports]
        # kube-proxy owns the table `filter`.
        rules = "\n".join(["*mangle", "-F FORWARD", *(f"-A FORWARD {one} -j ACCEPT" for one in allowed),
                           *(f"-A FORWARD -d {one} -j DROP" for one in sorted(refused)), "COMMIT", ""])
        if rules != self.applied:
            run("ip6tables-restore" if self.ipv6 else "iptables-restore", "--noflush", input=rules)
            self.applied = rules
