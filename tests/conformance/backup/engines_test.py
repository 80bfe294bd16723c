# SPDX-License-Identifier: Apache-2.0
"""The moves of tests/e2e/migrate_test.py, to Apache Kafka and to etcd."""

import sys
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[2] / folder)
             for folder in ("e2e", "conformance/kafka", "conformance/etcd")]
import apache_kafka  # noqa: E402
import migrate_test  # noqa: E402
import running  # noqa: E402
import servers  # noqa: E402


class RealEngines(migrate_test.Systems, migrate_test.Records):
    def start_kafka(self) -> str:
        # The move must not depend on what a cluster gives to new topics.
        settings = ("log.message.timestamp.type=LogAppendTime", "log.retention.ms=1000", "num.partitions=3")
        address: str = self.enterContext(apache_kafka.ApacheKafka(settings)).address
        return address

    def start_etcd(self) -> str:
        return f"http://{self.enterContext(servers.Server(None)).endpoint}"


if __name__ == "__main__":
    if problem := apache_kafka.problem() or " and ".join(servers.missing_programs()):
        print(f"SKIPPED: {problem}")
        sys.exit(running.SKIPPED)
    running.main()
