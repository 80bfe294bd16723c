# SPDX-License-Identifier: Apache-2.0
"""Passes each type of argument to many kinds of expression, through Skerry and through psycopg or PyMySQL.

Wherever the other driver gets a result, Skerry must get the same. An expression has the arguments :a and :b, and may
use the column c, which holds the value of :a in the type's own kind of column. Skerry is strict here, so a
needless hazard fails too.
"""

import datetime
import decimal
import pathlib
import re
import subprocess
import sys
import unittest
import uuid

ROOT = pathlib.Path(__file__).resolve().parents[3]
DRIVERS = ROOT / "build/peers/sql_types"
sys.path += [str(ROOT / "tests/e2e"), str(ROOT / "tests/conformance/mysql")]
sys.path.insert(0, str(DRIVERS))
import running  # noqa: E402
from mysql_server import MysqlServer  # noqa: E402
from postgres_server import PostgresServer  # noqa: E402

MOMENT = datetime.datetime(2026, 1, 31, 12, 30, 0, 123456, datetime.UTC)
# The column's type on PostgreSQL and on MySQL, then :a and :b. As text, most pairs sort the other way.
TYPES = {
    "int": ("int", "int", 2, 10),
    "big": ("bigint", "bigint", 9007199254740993, 10000000000000001),
    "real": ("float8", "double", 2.0, 10.5),
    "decimal": ("numeric", "decimal(9, 3)", decimal.Decimal("2.500"), decimal.Decimal("10.005")),
    "whole": ("bigint", "bigint", decimal.Decimal("2"), decimal.Decimal("10.00")),
    "bool": ("bool", "bool", True, False),
    "duration": ("interval", "time(6)", datetime.timedelta(milliseconds=9500), datetime.timedelta(hours=2)),
    "timestamp": ("timestamptz", "datetime(6)", MOMENT, MOMENT + datetime.timedelta(hours=30)),
    "date": ("date", "date", datetime.date(2024, 2, 29), datetime.date(2026, 1, 1)),
    "uuid": ("uuid", "char(36)", uuid.UUID(int=2**100), uuid.UUID(int=2**127)),
    "bytes": (None, "binary(16)", uuid.UUID(int=2**100), uuid.UUID(int=2**127)),
}
NUMBERS = "int big real decimal"
COMMON = {
    " ".join(TYPES): (
        "c = :a", ":b > c", "x.c <> :a", "c in (:b, :a)", "c not in (:a)", "c between :a and :b", ":a is null",
        "(n, c) = (3, :a)", "(n, c) in ((3, :b), (3, :a))", "coalesce(:a, c) = c", "greatest(c, :b) = c",
        "c = case when n = 3 then :a else :b end", "case c when :a then 1 else 0 end", "nullif(c, :a) is null",
        "max(c) = :a", "c = least(:a, :b)", "exists (select 1 from {table} y where y.c = :a)",
        "(c) = (:a)", ":a in (select c from {table})", ":a in (c, c)", "c between x.c and :b", "greatest(c, c) < :b",
        "(select k = :a from (select c k from {table}) z)", "(with z as (select * from {table}) select c < :b from z)",
        "(select count(*) from ({table} y join {table} z on true) where y.c = :a)", "(select c from {table}) < :b"),
    f"{NUMBERS} bool timestamp date uuid": (":a < :b",),
    NUMBERS: ("greatest(:a, :b)", "n * :b", "round(n * :b, 2)", "round(:a)", "abs(:a)", ":a + :b", "c - :b", "-:a",
              "case when n = 3 then :a else :b end < 3", "mod(:b, :a)", "coalesce(:a, 0)"),
    "int real decimal": ("n < :b", "n / :a = 1.5", "power(:a, 2)", "sum(:a)"),
    "int": ("substring(s from :a for :b)", "left(s, :a)", "repeat(s, :a)", "lpad(s, :b, '.')", "concat(s, :a)"),
    "duration": ("n < 5 + :a - :b ~ hazard", "sum(n) over () < :a ~ true", "cast(:a as decimal(9)) * 2 ~ 19000"),
    "bool": ("not :a", ":a and :b", "case when :a then 1 else 2 end"),
    "timestamp date": ("extract(day from :a)", ":a + interval '1' day > c", "cast(:a as date)"),
}
POSTGRES = {
    " ".join(TYPES): ("to_jsonb(:a)", "jsonb_build_object('k', :a, 'l', :b)", "format('%s', :a)",
                      "c = any(array[ :a, :b])", "(select count(*) from (values (:a), (:b)) v(k) where k = c)"),
    "int": ("'[4,5,6]'::jsonb -> :a::int", "'[4,5,6]'::jsonb -> :a ~ 6", ":a * :b * 2000000000 ~ 4e10",
            "'[4,5,6]'::jsonb - :a ~ '[4, 5]'", "jsonb_build_object(2, 7) ->> :a ~ null",
            "abs(:a) / 4 ~ 0", "date '2026-01-31' + :a", "date '2026-01-31' - :a",
            "(select sum(g) from generate_series(:a, :b) g)", "make_interval(days => :a)", ":a * interval '1 hour'",
            "(select max(k) from (values (:a), (:b)) v(k))", "substring(s, :a)", "s || :a", "n << :a",
            "int4range(1, 5) @> :a ~ true", "to_jsonb(n) ->> 0 > :b ~ hazard",
            "(select max(k) from (values (greatest(:a, :b)), (least(:a, :b))) v(k))"),
    "bool": ("""'{{"on":true}}'::jsonb ->> 'on' = :a ~ true""", "jsonb_set('{{}}', '{{on}}', :a) ~ '{{\"on\": true}}'",
             "bool_and(:a)", ":a = to_jsonb(c) ->> 0 ~ true"),
    "duration": ("at - :a", "at + :b", "at - (at - interval '1 minute') > :b", ":a + :b", "greatest(:a, :b)",
                 "extract(epoch from :a)", "date_bin(:b, at, '2000-01-01')", "time '10:00' - :b",
                 "cast(:a as interval)", "at - :a * 2", ":a < :b", "at - make_interval(secs => :a) ~ at - :a",
                 "extract(epoch from c) = :a ~ true", "at - :a * interval '1 second' ~ at - :a",
                 "interval '1 minute' * :b::int ~ :b", "(:b || ' hours')::interval ~ :b", "n + :a ~ 9503",
                 ":a / 2", "make_interval(secs => :a / 1000) ~ hazard",
                 "at::date - at::date > :a ~ hazard",
                 "at - :a * interval '2 seconds' ~ hazard", "repeat(s, :a) ~ hazard",
                 "n < extract(epoch from at) * 1000 - :b ~ hazard", "n + :b < extract(epoch from at) * 1000 ~ hazard",
                 "(select k from (values (:a::bigint)) v(k)) ~ 9500", "sum(n) filter (where true) < :a ~ true"),
    "timestamp": ("at::date < :a ~ true", ":a - at::date",
                  "coalesce(:a, at::date) ~ :a", "tstzrange(c, null) @> :b"),
    "whole": ("s > :a ~ hazard", "s > :b ~ hazard", "(n * :a) / 4", "n * :b"),
    "timestamp date": (":b - c", ":b - :a", "date_trunc('month', :a)", "age(:b, :a)", "to_char(:a, 'YYYY')",
                       ":a - interval '1 hour'"),
    "date": (":a + 1", "daterange(c, null) @> :b"),
    "big": ("sum(:a)",),  # MySQL sums a parameter in floating point
}
MYSQL = {
    "int decimal": ("json_extract(json_object('k', :b), '$.k') + 0",),
    "int": ("json_type(json_extract(json_array(:b), '$[0]'))",),
    "duration": ("addtime(at, :a)", "subtime(at, :a)", "time_to_sec(:b)", "timediff(at, at - interval 3 hour) > :b",
                 "cast(:b as time)", "hour(:b)", "at - interval :a second ~ at - interval 9.5 second",
                 "at + interval :b minute ~ at + interval 2 hour", "n + :a ~ 9503", "time_to_sec(:b) = :b ~ 1",
                 "date_add(at, interval -:b second) ~ subtime(at, :b)", "at - interval (:b) second ~ subtime(at, :b)",
                 "at - interval coalesce(:b, 60) second ~ subtime(at, :b)", "cast(at as time) > :b",
                 "timestampadd(second, :b, at) ~ addtime(at, :b)", "timestampdiff(hour, at, addtime(at, :b)) = :b ~ 1",
                 "(select max(c) longest from {table} having longest = :a)", "at - interval :b * 2 second ~ hazard",
                 ":a < :b ~ hazard", "repeat(s, :a) ~ hazard", "n < unix_timestamp(at) * 1000 - :b ~ hazard",
                 "timestampdiff(minute, at, at) < :a ~ 1"),
    "decimal": ("concat(n) < :b", "greatest(:a, :b) / 5", "round(n * :b / 1, 1)",
                "json_type(json_extract(json_array(:b), '$[0]')) ~ json_type(json_extract(json_array(:b), '$[0]'))"
                " ~ 'STRING'"),
    "bytes": ("(select count(*) from {table} y straight_join {table} z where z.c = :a)",
              "(select k = c from (select :a k) z) ~ hazard"),
    "timestamp date": ("datediff(:b, :a)", "timestampdiff(hour, c, :b)", "unix_timestamp(:a)", "year(:a)"),
}
MARIADB = {"whole": (":a / 365",)}


def setUpModule():
    if not DRIVERS.exists():
        raise unittest.SkipTest("run ./dev conformance sql_types")  # tidy: allow(skip) the drivers are fetched there


def field(name, value):
    text = value // datetime.timedelta(milliseconds=1) if isinstance(value, datetime.timedelta) else value
    return f"\t{name} {type(value).__name__} {text}"


def meaning(text):
    """MySQL pads a number with zeros to the scale of its parameter."""
    if re.match(r"FAILED_PRECONDITION.*argument \d is a.* select cast", text):
        return "hazard"
    if "Index Cond" in text:
        return "Index Cond"
    return decimal.Decimal(text) if re.fullmatch(r"-?\d+(\.\d+)?", text) else text


class Arguments(unittest.TestCase):
    maxDiff = None

    def compare(self, url, cursor, refusal, own):
        """After " ~ ", an expression says what to ask the other driver, or that Skerry must report a hazard."""
        select = "select cast(({}) as " + ("text" if own is POSTGRES else "char") + ") from {{table}} x"
        expected = {}
        refused = []
        for kind, (postgres_column, mysql_column, a, b) in TYPES.items():
            column, moment = (postgres_column, "timestamptz") if own is POSTGRES else (mysql_column, "datetime(6)")
            if column is None:
                continue
            values = {"a": a, "b": b}
            theirs = {"a": a.bytes, "b": b.bytes} if kind == "bytes" else values
            cursor.execute(f"create table of_{kind} (c {column}, n int, s text, at {moment})")
            cursor.execute(f"insert into of_{kind} values (%s, 3, 'abcd', %s)", (theirs["a"], MOMENT))
            for expression in (each for kinds, group in (*COMMON.items(), *own.items()) if kind in kinds.split()
                               for each in group):
                forms = [select.format(form).format(table=f"of_{kind}") for form in expression.split(" ~ ")]
                line = forms[0] + "".join(field(name, values[name]) for name in re.findall(r":([ab])\b", forms[0]))
                if expression.endswith(" ~ hazard"):
                    expected[line] = "hazard"
                    continue
                try:
                    cursor.execute(re.sub(r":([ab])\b", r"%(\1)s", forms[-1].replace("%", "%%")), theirs)
                    expected[line] = str(cursor.fetchone()[0])
                except refusal:
                    refused.append(line)
        self.assertLess(len(refused), 6, refused)
        self.expect_answers(url, expected)

    def expect_answers(self, url, expected, ways=3):
        output = subprocess.check_output([running.EndToEnd.binaries / "sql_types_client"], text=True, timeout=300,
                                         input="\n".join([url, *expected]))
        wrong = [f"{line}: {found.strip()}, not {right}"
                 for (line, right), found in zip(expected.items(), output.split("\0")[:-1], strict=True)
                 if [meaning(each) for each in found.split("\t")[:ways]] != [meaning(right)] * ways]
        self.assertEqual(len(wrong), 0, "\n" + "\n".join(wrong))
        print(f"{len(expected)} expressions agree")

    def compare_with_pymysql(self, kind):
        import pymysql
        with MysqlServer(kind) as server, pymysql.connect(unix_socket=f"{server.folder}/socket", user="shop",
                                                          password=server.password, autocommit=True) as connection:
            cursor = connection.cursor()
            for statement in ("create database types charset utf8mb4", "use types", "set time_zone = '+00:00'"):
                cursor.execute(statement)
            self.compare(f"{server.url}/types?time-zone=UTC", cursor, pymysql.Error,
                         MYSQL | (MARIADB if kind == "mariadb" else {}))

    def test_postgresql(self):
        import psycopg
        with PostgresServer() as server, psycopg.connect(server.url, autocommit=True) as connection:
            self.compare(server.url, connection.execute("set timezone = utc"), psycopg.Error, POSTGRES)
            connection.execute("create table big as select generate_series(1, 9000)::bigint c")
            connection.execute("create index on big (c); analyze big")
            lines = [f"explain (format yaml) select c from big where c {test}{field('a', value)}"
                     for test in ("= :a", "< :a", "= :a * 100", "= coalesce(:a, 0)", "< :a - 1")
                     for value in (5.0, decimal.Decimal("5"), decimal.Decimal("5.00"))]
            self.expect_answers(server.url, dict.fromkeys(lines, "Index Cond"), ways=2)  # no stream
            self.expect_answers(server.url, {"select date '2025-02-01' + :a\ta months 1": "2025-03-01 00:00:00"})

    def test_mysql(self):
        self.compare_with_pymysql("mysql")

    def test_mariadb(self):
        self.compare_with_pymysql("mariadb")


if __name__ == "__main__":
    running.main()
