# SPDX-License-Identifier: Apache-2.0
"""Logins to servers that are folders of the test. With SKERRY_SSHD, each is a real sshd on a free loopback port.
Without it, a script stands in for ssh and scp, because installing that server opens a port of the machine."""

import getpass
import os
import pathlib
import shlex
import subprocess

from running import LIMIT_SECONDS, Process, free_address

SSHD = os.environ.get("SKERRY_SSHD", "")
STAND_IN_SSH = """
while [ "${1#-}" != "$1" ]; do [ "$1" = -o ] && shift; shift; done
host=${1#*@}; shift
[ -e "$folder/$host/up" ] || { echo "ssh: connect to host $host port 22: Connection refused" >&2; exit 255; }
cd "$folder/$host" && PATH="$PWD/bin:$PATH" exec sh -c "$*"
"""
STAND_IN_SCP = 'for word; do shift; set -- "$@" "${word#*:}"; done; exec cp "$@"'


def write_script(path: pathlib.Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


class Logins:
    """`path` is the PATH of the machine that logs in. Its ssh notes its process ID in `latest`."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.path = f"{folder}/bin:{os.environ['PATH']}"
        self.latest = folder / "ssh.pid"
        self.servers: dict[str, Process] = {}
        self.ports: dict[str, str] = {}
        start = f"folder={shlex.quote(str(folder))}; echo $$ >$folder/ssh.pid\n"
        for name, stand_in in (("ssh", STAND_IN_SSH), ("scp", STAND_IN_SCP)):
            write_script(folder / "bin" / name,
                         start + (f'exec /usr/bin/{name} -F $folder/config "$@"' if SSHD else stand_in))
        if SSHD:
            self.make_keys()

    def make_keys(self) -> None:
        for name in ("host_key", "user_key"):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.folder / name], check=True,
                           timeout=LIMIT_SECONDS)
        (self.folder / "known_hosts").write_text("server " + (self.folder / "host_key.pub").read_text())
        if os.geteuid() == 0:
            pathlib.Path("/run/sshd").mkdir(exist_ok=True)

    def __enter__(self) -> "Logins":
        return self

    def __exit__(self, *_: object) -> None:
        for host in list(self.servers):
            self.take_down(host)

    def install(self, host: str, name: str, script: str) -> None:
        write_script(self.folder / host / "bin" / name, script)

    def bring_up(self, host: str) -> None:
        (self.folder / host).mkdir(exist_ok=True)
        (self.folder / host / "up").touch()
        if not SSHD:
            return
        if host not in self.ports:
            self.ports[host] = free_address().partition(":")[2]
            with (self.folder / "config").open("a") as config:
                config.write(f"Host {host}\nHostName 127.0.0.1\nPort {self.ports[host]}\nUser {getpass.getuser()}\n"
                             f"IdentityFile {self.folder}/user_key\nHostKeyAlias server\n"
                             f"UserKnownHostsFile {self.folder}/known_hosts\n")
        options = {"ListenAddress": f"127.0.0.1:{self.ports[host]}", "HostKey": self.folder / "host_key",
                   "AuthorizedKeysFile": self.folder / "user_key.pub", "StrictModes": "no", "PidFile": "none",
                   "PasswordAuthentication": "no", "Subsystem": "sftp internal-sftp",
                   "SetEnv": f"PATH={self.folder}/{host}/bin:/usr/bin:/bin HOME={self.folder}/{host}"}
        self.servers[host] = Process([SSHD, "-De", "-f", "/dev/null", *(f"-o{k}={v}" for k, v in options.items())])
        self.servers[host].wait_for("listening")

    def take_down(self, host: str) -> None:
        """For new connections."""
        (self.folder / host / "up").unlink()
        if SSHD:
            self.servers.pop(host).close()
