# SPDX-License-Identifier: Apache-2.0
"""A MySQL or MariaDB server on a free loopback port and in a temporary directory. It dies with the script.

    mysql_server.py fetch       installs MySQL from conda-forge into build/peers/mysql
    mysql_server.py serve FILE  runs MySQL with the table of bench/sql until SIGTERM, and writes its URL to FILE
"""

import os
import pathlib
import secrets
import signal
import subprocess
import sys
import tempfile
import typing
import unittest

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
sys.path.append(str(ROOT / "tests/support"))
import processes  # noqa: E402

MYSQL = ROOT / "build/peers/mysql"
# The server and the client. Debian's core packages install no system service.
PROGRAMS = {"mysql": (MYSQL / "bin/mysqld", MYSQL / "bin/mysql"),
            "mariadb": (pathlib.Path("/usr/sbin/mariadbd"), pathlib.Path("/usr/bin/mariadb"))}
# Without fsync, commits still survive kill -9, because the kernel keeps the written pages. The character set, the mode
# and the zone are the least convenient ones.
SETTINGS = ("--bind-address=127.0.0.1", "--skip-name-resolve", "--innodb-buffer-pool-size=64M", "--max-connections=400",
            "--performance-schema=OFF", "--innodb-flush-log-at-trx-commit=2", "--innodb-flush-method=nosync",
            "--innodb-file-per-table=OFF", "--max-allowed-packet=20M", "--character-set-server=latin1",
            "--collation-server=latin1_swedish_ci", "--sql-mode=", "--default-time-zone=+08:00")
OWN_SETTINGS = {"mysql": ("--mysqlx=OFF", "--mysql-native-password=ON",
                          "--cte-max-recursion-depth=20000000"),
                "mariadb": ("--debug-no-sync",)}


class MysqlServer:
    def __init__(self, kind: str, has_tls: bool = True, has_binary_log: bool = False) -> None:
        if not all(program.exists() for program in PROGRAMS[kind]):
            raise unittest.SkipTest("run ./dev conformance mysql")  # tidy: allow(skip) the servers are fetched there
        self.kind = kind
        self.has_tls = has_tls
        self.logging = ["--log-bin=binlog", "--sync-binlog=0"] if has_binary_log else ["--skip-log-bin"]
        self.password = secrets.token_hex(12)
        self.port = processes.free_ports(1)[0]
        self.url = f"{kind}://shop:{self.password}@127.0.0.1:{self.port}"
        self.directory = tempfile.TemporaryDirectory(prefix="skerry-mysql-")
        self.folder = pathlib.Path(self.directory.name)
        # A MariaDB that starts deletes all temporary tables in its tmpdir, also those of other servers.
        self.basics = ["--no-defaults", f"--datadir={self.folder}/data", f"--tmpdir={self.folder}",
                       *(["--user=root"] if os.getuid() == 0 else [])]

    def __enter__(self) -> typing.Self:
        certify = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=test", "-addext",
                   "subjectAltName=IP:127.0.0.1", "-keyout", "tls.key", "-out", "tls.crt"]
        install = ([str(PROGRAMS["mysql"][0]), *self.basics, "--initialize-insecure", "--auto-generate-certs=OFF"]
                   if self.kind == "mysql" else
                   ["mariadb-install-db", *self.basics, "--skip-test-db", "--skip-name-resolve"])
        for command in (certify, [*install, "--innodb-flush-method=nosync"]):
            done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, check=False)
            assert done.returncode == 0, done.stdout + done.stderr
        (self.folder / "init.sql").write_text(
            f"create user shop identified by '{self.password}';\ngrant all on *.* to shop with grant option;\n"
            "drop user if exists root@localhost;\n")
        self.start(f"--init-file={self.folder}/init.sql")
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()
        self.directory.cleanup()

    def start(self, *flags: str) -> None:
        files = {"cert": "crt", "ca": "crt", "key": "key"}
        tls = [f"--ssl-{name}={self.folder}/tls.{ending}" for name, ending in files.items()]
        self.process = processes.Process(
            [PROGRAMS[self.kind][0], *self.basics, f"--port={self.port}", f"--socket={self.folder}/socket",
             *SETTINGS, *OWN_SETTINGS[self.kind], *self.logging, *flags,
             *(tls if self.has_tls else ["--tls-version=" if self.kind == "mysql" else "--skip-ssl"])])
        self.process.wait_for("ready for connections")

    def kill(self) -> None:
        self.process.close()

    def rows(self, database: str, query: str) -> list[tuple[typing.Any, ...]]:
        output = subprocess.check_output(
            [PROGRAMS[self.kind][1], "--no-defaults", f"--socket={self.folder}/socket", "--user=shop", "--batch",
             "--skip-column-names", f"--execute={query}", database],
            env=os.environ | {"MYSQL_PWD": self.password}, text=True, timeout=processes.LIMIT_SECONDS)
        return [tuple(int(field) if field.isdigit() else field for field in line.split("\t"))
                for line in output.splitlines()]


def serve(url_file: pathlib.Path) -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    with MysqlServer("mysql") as server:
        server.rows("mysql", "create database bench; use bench; "
                    "create table products (id bigint primary key, name varchar(40), stock int) charset utf8mb4; "
                    "insert into products with recursive n(i) as (select 0 union all select i + 1 from n limit 10000) "
                    "select i, concat('product-', i), i from n; analyze table products")
        url_file.write_text(server.url + "/bench?time-zone=UTC")
        print(f"listening on {server.port}", flush=True)
        server.process.wait()


if __name__ == "__main__":
    if sys.argv[1:] == ["fetch"]:
        sys.exit(subprocess.call([ROOT / "packaging/toolchain/install.sh", MYSQL, HERE / "conda.txt"],
                                 env=os.environ | {"SKERRY_TOOLCHAIN_GB": "2"}))
    serve(pathlib.Path(sys.argv[2]))
