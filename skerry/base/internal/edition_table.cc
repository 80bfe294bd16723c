// SPDX-License-Identifier: Apache-2.0
//
// Every behaviour that depends on the edition. An edition takes new entries until it is released. `./dev docs
// reference` writes the manual's list from this file.
#include "skerry/base/internal/edition.h"

namespace skerry::edition {
namespace {

using enum Edition;
using enum Part;

constexpr Change kChanges[] = {
    // Compiling and mapping.
    {k2027, kService, "mapping.missing_members",
     "In JSON and parameters, a member that is neither optional nor a collection is required unless it has a default. "
     "Events, tasks, saga data, cache entries and `sql::Json` are read as before. An empty string as a default needs "
     "the rule `defaulted()`."},
    {k2027, kService, "mapping.unreadable_values",
     "An invalid `Date` or `Decimal`, or an enumerator that its description lacks, is an error as an SQL argument and "
     "a "
     "panic in JSON, because it could not be read back. So is NaN or infinity in JSON that is stored or published. "
     "Reading a `Decimal` from a column whose text is no number fails."},
    {k2027, kService, "mapping.decimal_values",
     "A `Decimal` is also read from a JSON number or with an exponent, and `==` compares values, so that 19.9 equals "
     "19.90."},
    {k2027, kService, "mapping.short_floats", "The `float` 0.1 is written as 0.1 instead of 0.10000000149011612."},
    {k2027, kService, "mapping.invalid_utf8",
     "`to_json` replaces invalid UTF-8 with U+FFFD, and a strict SQLite database refuses to store it."},
    {k2027, kService, "mapping.ambiguous_columns",
     "Reading a column by a name that the result has twice, as after `select *` with a join, fails."},
    {k2027, kService, "mapping.optional_columns",
     "A member of a row that is optional or has the rule `defaulted()` needs no column in the result."},
    {k2027, kBuild, "build.compile_errors",
     "With `EDITION 2027` in CMake, a dropped `Error` or `Result`, a forgotten `co_await` or `co_return`, and a member "
     "that its struct's description lacks stop the build. An unused variable, such as a task that is never awaited, "
     "stops a debug build."},
    {k2027, kBuild, "build.unused_code",
     "With `EDITION 2027` in CMake, the linker leaves out code, data and shared libraries that nothing refers to. To "
     "keep data, mark it `[[gnu::used, gnu::retain]]`; to keep a library, link `-Wl,--no-as-needed` before it."},

    // SQL.
    {k2027, kService, "sql.utc",
     "PostgreSQL sessions use UTC instead of the server's time zone (`PostgresOptions::time_zone`)."},
    {k2027, kService, "sql.strict",
     "SQL that is valid but seldom meant fails instead of logging a warning (`DatabaseOptions::strict`)."},
    {k2027, kService, "sql.unwritten_migrations",
     "Under `skerry dev --watch`, the newest migration files are not recorded as applied while they have no "
     "statement."},
    {k2027, kService, "sql.interval_style",
     "PostgreSQL sends intervals in its default style, whatever the server's `IntervalStyle`."},
    {k2027, kService, "sql.small_pools",
     "A pool starts with up to two connections, and grows when calls keep waiting. It closes the further ones after 10 "
     "s without use."},
    {k2027, kService, "sql.shared_reads",
     "Quick reads that start together share a connection to PostgreSQL. One that holds up the others is cancelled, and "
     "runs again alone."},
    {k2027, kService, "sql.server_keepalives",
     "PostgreSQL drops the connections of a lost machine after 30 s, unless the server or the URL sets other "
     "keepalives."},
    {k2027, kService, "sql.short_groups",
     "SQLite transactions that share a commit take in no further one after 50 ms."},
    {k2027, kService, "sql.separate_results",
     "Every query refuses to join the results of a MySQL procedure. Read them from `result_sets` of a batch."},
    {k2027, kService, "sql.typed_values",
     "`sql::values()` keeps the type of a bool, duration, decimal, time, date or UUID, as a direct argument does. Such "
     "a `Value` is only for passing to a statement. On MySQL, a string that looks like a timestamp keeps its `Z`, and "
     "a `Decimal` is a number in JSON and in a division. On PostgreSQL, an integer after a JSON operator is an index "
     "instead of a key, and a `Timestamp` keeps its time of day beside a `date`."},
    {k2027, kService, "sql.typed_select",
     "On PostgreSQL, `select ?` returns a number, bool or duration in its own type instead of as text."},

    // Simulation.
    {k2027, kService, "simulation.real_servers",
     "A service that deploys on PostgreSQL is simulated on a private PostgreSQL server instead of SQLite, and one that "
     "uses Redis gets a private Redis. The servers' programs must be installed."},
    {k2027, kService, "simulation.finer_faults",
     "A simulation also holds back, repeats and fails single calls, cuts single links and skews single clocks. Some "
     "runs exceed `max_faults`. It repeats an `eventually` rule that sends a POST, unless the rule changes a table."},

    // HTTP and gRPC.
    {k2027, kService, "http.outside_errors",
     "When a handler passes on the HTTP or gRPC error of an outside host, its client gets a general 500 or 503, and "
     "the log gets the error. List your own domains and addresses in `SKERRY_INTERNAL_HOSTS`."},
    {k2027, kService, "tls.outside_hosts",
     "`--tls-ca` and the client certificate apply only to service names and `SKERRY_INTERNAL_HOSTS`. Other hosts are "
     "verified against the system's CAs."},
    {k2027, kService, "http.common_parameters",
     "A list parameter is also read from `NAME[]`, and a `bool` from 1, 0, on, off, yes and no, in any case. A blank "
     "optional string is absent if its rules ask for a format or a length."},
    {k2027, kService, "http.single_parameters",
     "A query that has different values for a member that is not a list gets 400, instead of the first value."},
    {k2027, kService, "http.trailing_slash",
     "A path that only lacks or adds the final slash of a route is redirected to that route, instead of getting 404."},
    {k2027, kService, "http.finish_writes",
     "A client that hangs up does not cancel the handler of a POST, PUT, PATCH, DELETE or unary gRPC call. The handler "
     "goes on until its deadline, and at most for the service's drain timeout."},
    {k2027, kService, "grpc.guarded",
     "Guards and your own middleware, if added to the whole service, also run for native gRPC calls, except health "
     "checks and reflection."},
    {k2027, kService, "idempotency.form_parts",
     "An upload that is repeated with its Idempotency-Key counts as the same request if only its boundary differs."},
    {k2027, kService, "idempotency.host",
     "Without a `scope`, an `Idempotency-Key` that is repeated under another host name gets 422 instead of the first "
     "response, which may be another tenant's."},
    {k2027, kService, "auth.headers_from_gateway",
     "Under mutual TLS, a service takes the user's `x-skerry-auth-*` headers only from the gateway, or from the "
     "callers in `SKERRY_AUTH_HEADERS_FROM`."},
    {k2027, kService, "config.placeholder_variables",
     "The placeholders of a Spring document read only the environment variables in `SKERRY_PLACEHOLDER_VARIABLES`."},

    // Events and queues.
    {k2027, kService, "queue.reserved_names",
     "A queue that is named like a part of another queue, such as `email.high`, refuses pushes and workers."},
    {k2027, kService, "queue.keep_tasks",
     "Tasks on Kafka do not expire, unless their topic sets its own retention. The workers delete the finished ones."},
    {k2027, kService, "events.order_moved_keys",
     "A key's events stay in order when partitions are added to their topic (the Kafka property "
     "`skerry.order.moved.keys`)."},
    {k2027, kService, "events.outlast_overload",
     "An event whose handler is turned away by an overloaded service or pool uses up no attempts, as with "
     "`UNAVAILABLE`."},
    {k2027, kService, "events.housekeeping",
     "The outbox keeps its lease while events flow. Sent rows and the offsets of groups with an inbox are committed "
     "together, once a second. So a crash sends up to a second of events again, with the same IDs."},
    {k2027, kService, "events.send_runs",
     "The outbox sends a key's waiting events together instead of one by one, on a further connection to Kafka."},
    {k2027, kService, "events.ease_conflicts",
     "A group runs fewer handlers at once while their transactions keep aborting each other."},
    {k2027, kService, "sagas.outlast_broker",
     "A command neither times out nor is sent again while it is in the outbox or the broker is away. "
     "`Definition::deadline` still cancels it."},
    {k2027, kService, "events.keep_late",
     "With `Ordering::kBySequence`, an event that arrives after its gap was skipped becomes a dead letter instead of "
     "being dropped."},

    // Starting and running a service.
    {k2027, kService, "service.reject_broken_routes",
     "A route that cannot work stops the start instead of logging a warning (`Routes::reject_broken_routes`)."},
    {k2027, kService, "service.readiness_gates_traffic",
     "While a condition of `readiness()` is false, the instance has the weight 0 in the registry and gets no calls."},
    {k2027, kService, "service.unblocked_signals",
     "A service blocks neither SIGINT nor SIGTERM, so the processes that it starts can be stopped by them."},
    {k2027, kService, "etcd.deleted_locks",
     "The holder of an etcd lock or a leader's role is also cancelled when its key is deleted."},
    {k2027, kService, "runtime.cpu_quota", "The default number of workers stays within the cgroup's CPU quota."},
    {k2027, kService, "runtime.control_worker",
     "Leases, heartbeats and the admin port's probes have a worker of their own, and that port opens before the "
     "`on_start` hooks and takes no upgrade to another protocol. "
     "The probes fail once a task has held a worker for 30 seconds "
     "(`RuntimeOptions::hang_timeout`). A task that has computed notices its cancellation at the next message of a "
     "stream or SQLite write."},
    {k2027, kService, "runtime.spare_workers",
     "Handlers that compute for long run on spare workers, so that one connection uses all cores. A replaced `Live` "
     "value is freed there too (`RuntimeOptions::spare_workers`)."},
    {k2027, kService, "runtime.return_memory",
     "A service that has been almost idle for a second gives the memory that it has freed back to the system."},
    {k2027, kService, "SKERRY_REQUIRE_CONFIG",
     "A service with a registry waits for its published configuration instead of starting with the defaults.", "true"},
    {k2027, kService, "SKERRY_SHED_LOAD",
     "An overloaded service rejects the requests that would wait longer than this.", "100ms"},

    // The gateway.
    {k2027, kGateway, "gateway.trusted_headers",
     "The gateway accepts only these forwarding headers from a load balancer, and removes the others.",
     "[x-forwarded-for, x-forwarded-proto]"},
    {k2027, kGateway, "gateway.defaults.preserve_host",
     "Upstreams get the client's `Host`, except on routes to an `https` URL.", "true"},
    {k2027, kGateway, "gateway.web_defaults",
     "Routes to a `url` or to `files` also serve `/health`, `/ready`, `/metrics` and `/debug`; write `admin_paths: "
     "false` if the server keeps those for operators. A `url` has 60 seconds to respond, and gets a body of up "
     "to 1 MiB only when it is whole. Precompressed files are used."},
    {k2027, kGateway, "gateway.match_listeners",
     "On other listeners, the requests of a route with `listeners` go to the next route instead of getting 404, unless "
     "that leads to the same server, or both serve files."},
    {k2027, kGateway, "gateway.sticky_instances", "`sticky` also keeps a caller on one instance or address."},
    {k2027, kGateway, "gateway.case_by_access",
     "A path that differs from another route's only in case gets 400 only if the two routes differ in who may call "
     "them."},
    {k2027, kGateway, "gateway.single_prefix",
     "Where `rewrite` strips a prefix, a `Location` that already begins with it does not get it again."},
    {k2027, kGateway, "gateway.encoded_etags",
     "`compression` marks a strong `ETag` with the coding instead of weakening it, and takes the mark off conditional "
     "requests, so that `If-Match` works."},
    {k2027, kGateway, "gateway.openapi_first",
     "With `openapi: true`, a route for `/` answers `/openapi.json` with the gateway's document, behind its own "
     "`auth`."},
    {k2027, kGateway, "gateway.restart_logins",
     "A browser that returns from a login whose cookie is gone signs in again instead of getting 401. The `state` "
     "grows by up to 400 bytes."},
    {k2027, kGateway, "gateway.session_grace",
     "While the identity provider is down, a login with `refresh` gets 503 once its refresh is an hour overdue."},
    {k2027, kGateway, "gateway.whole_reloads",
     "A save applies whole or not at all. If the gateway, the services or the policies refuse it, or a gateway key "
     "needs a restart, all three keep the previous version."},
    {k2027, kGateway, "gateway.strict_keys",
     "The gateway refuses, instead of warning about, a key that has no effect where it stands, an empty condition, and "
     "a route or host that drops a protection without saying so."},
    {k2027, kGateway, "gateway.needs_values",
     "A key of the `gateway` section without a value, as a template may leave it, is an error unless it removes a "
     "default."},
    {k2027, kGateway, "gateway.keeps_protections",
     "A reload is refused if a protection is merely missing from it, as from a file that was cut off. Write "
     "`auth: none` or the like, or restart."},
    {k2027, kPlatform, "project.strict_keys",
     "In the other sections too, a key that has no effect where it stands, an empty condition, and `policies`, `mtls` "
     "or `backup` without a value are errors instead of warnings."},
    {k2027, kPlatform, "platform.survives_sighup",
     "`skerry run`, `skerry gateway` and the other servers ignore SIGHUP instead of stopping, unless they were started "
     "from a terminal."},

    // Telemetry.
    {k2027, kTelemetry, "telemetry.min_free_space", "The telemetry stores stop growing on a nearly full disk.",
     "512MiB"},
    {k2027, kTelemetry, "telemetry.metrics.otlp.derive_instance",
     "Each sender without an instance ID gets series of its own.", "true"},
    {k2027, kTelemetry, "telemetry.metrics.otlp.zero_at_start", "The first count of a short-lived sender is not lost.",
     "true"},
    {k2027, kTelemetry, "telemetry.metrics.otlp.keep_clashing_attributes",
     "Attributes named `job` or `instance` are kept, with the prefix `exported_`.", "true"},
    {k2027, kTelemetry, "telemetry.alerts.generated_rules.platform",
     "Alerts fire for dropped data, stuck outboxes and expiring certificates.", "true"},
    {k2027, kTelemetry, "telemetry.alerts.problems.enabled",
     "The receivers get one message for each incident, which names its cause. Generated rules do not repeat it.",
     "true"},
    {k2027, kTelemetry, "alerts.consumer_stuck", "The generated rules for the platform include `ConsumerStuck`."},
    {k2027, kTelemetry, "telemetry.local_peer_ports",
     "In the service graph, an outside server on this machine is named with its port, so that several do not merge."},
    {k2027, kTelemetry, "telemetry.bounded_eviction",
     "While other programs slowly take over a full disk, a store gives up half of its data and then refuses new data, "
     "instead of shrinking until it is empty."},
    {k2027, kTelemetry, "logql.filter_fields",
     "A line filter of LogQL, such as `|=` or `!~`, also searches the field values of a line that was printed as "
     "JSON."},
    {k2027, kTelemetry, "logql.parse_as_loki",
     "As in Loki, `json` keeps the first of two equal keys, `logfmt --strict` refuses `=` and `\"` in an unquoted "
     "value, and `.level` in a template is the level as the line spells it."},

    // Ports.
    {k2027, kPlatform, "ports.credentials",
     "Under `skerry run`, the registry, the broker, the OTLP ports, the services' admin listeners and the sidecars' "
     "APIs ask for credentials, which Skerry generates and gives to the services and to `skerry ctl`."},
    {k2027, kPlatform, "supervisor.start_patience",
     "A process that `unresponsive_timeout` ends during its start gets twice as long for its next attempt."},

    // Data and releases.
    {k2027, kPlatform, "backup.certificates",
     "Backups include the folder `gateway.tls.acme.storage` if it is outside the data directory, instead of warning "
     "about it."},
    {k2027, kPlatform, "data.confirm",
     "A start or a reload that would leave a database, the broker, the registry or a release behind waits for `skerry "
     "confirm` instead of logging a warning. To recognise them, `skerry run` puts a file `.skerry-id` into data "
     "folders, and sets an SQLite database's `application_id` if it is 0."},
    {k2027, kPlatform, "release.in_place",
     "A release follows `restart_order`: a service that stops first is replaced without two versions running at once."},
    {k2027, kPlatform, "release.read_only",
     "The folder of a released program is read-only, so a program that keeps data beside itself fails instead of "
     "starting without that data."},

    // Supervision and deployment.
    {k2027, kPlatform, "service_defaults.restart_order",
     "A restart of a `program` stops the old instance only when the new one is ready. A `command` still stops first.",
     "start_first"},
    {k2027, kPlatform, "service_defaults.unresponsive_timeout", "A process that hangs for this long is restarted.",
     "2m"},
    {k2027, kPlatform, "service_defaults.restart_on_secret_change",
     "A service restarts when the file of one of its secrets changes.", "true"},
    {k2027, kPlatform, "service_defaults.min_healthy_time",
     "Under `skerry run`, a new instance must pass its checks for this long before an old one stops.", "5s"},
    {k2027, kPlatform, "run.last_good",
     "`skerry run` keeps the last version of the project that worked. It serves when the current one cannot start, or "
     "has taken a service down."},
    {k2027, kPlatform, "run.known_hosts",
     "Each `skerry run` on an external etcd is a host there, also without `--host-address`: `once` commands and "
     "releases take a lock, and a lost one is a problem."},
    {k2027, kPlatform, "supervisor.creates_data", "A `command` finds its folder in `SKERRY_DATA` created."},
    {k2027, kPlatform, "supervisor.no_arguments",
     "A `program` gets its id only in `SKERRY_INSTANCE`, without the arguments `--instance ID`."},
    {k2027, kPlatform, "supervisor.instance_attribute",
     "A `command` that exports to the embedded collector gets its id as `service.instance.id` in "
     "`OTEL_RESOURCE_ATTRIBUTES`, and is asked to send metrics as deltas, so that those of its worker processes add "
     "up."},
    {k2027, kPlatform, "platform.wake_when_due",
     "A program that scales to zero wakes for its sagas, scheduled events, retries and unsent rows. It runs once at "
     "the start to report them."},
    {k2027, kPlatform, "platform.gateway_zone",
     "The gateway of `skerry run` and `skerry dev` is in the zone that `SKERRY_ZONE` names, as the services are."},
    {k2027, kPlatform, "platform.describe",
     "A release asks a program for `--describe` instead of `--help`. A program that has the code for recurring jobs "
     "may sleep if it schedules none."},
    {k2027, kPlatform, "kubernetes",
     "`skerry deploy` adds service accounts, network policies, disruption budgets and the dashboard.", "true"},
};

}  // namespace

std::span<const Change> changes() { return kChanges; }

}  // namespace skerry::edition
