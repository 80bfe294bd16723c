// SPDX-License-Identifier: Apache-2.0
//
// #/changes?service=&kind=: one timeline of everything that changed, by whatever way.
import { useState } from "preact/hooks";
import { useApi } from "../hooks";
import { hashOf, withParams, type Address } from "../model/address";
import { traceHash } from "../model/route";
import { fixedRange, rangeParams, refreshOf, withRange } from "../model/time_range";
import { kKindNames, type Timeline, type TimelineEntry } from "../model/timeline";
import { DataTable, type Column } from "../parts/data_table";
import { Live, PageHead } from "../parts/live";
import { RangePicker, useRange } from "../parts/range_picker";
import { Status, Time } from "../parts/small";
import { ChangeLink, TimelineWarnings } from "../parts/timeline";

const kMaxChanges = 2000;
const kRefreshMs = 5000;
const kDefaultRange = "24h";
/** A crash report is printed before the exit, and reading the symbols takes seconds. */
const kCrashReportMs = 30_000;

export function ChangesPage({ address }: { address: Address }) {
  const range = useRange(kDefaultRange);
  const [service, kind] = [address.params.get("service") ?? "", address.params.get("kind") ?? ""];
  const path = withParams("/api/timeline", { ...rangeParams(range), service, kind, limit: kMaxChanges });
  const loaded = useApi<Timeline>(path, refreshOf(range) && kRefreshMs);
  const [filter, setFilter] = useState("");
  const matches = ({ actor, what, error, services }: TimelineEntry) =>
    `${actor} ${what} ${error ?? ""} ${services.join(" ")}`.toLowerCase().includes(filter.trim().toLowerCase());
  return (
    <>
      <PageHead title="Changes" actions={<RangePicker fallback={kDefaultRange} />}>
        Releases, restarts, configuration, routes and scaling, newest first
      </PageHead>
      <div class="toolbar">
        <input
          type="search"
          aria-label="Filter changes"
          placeholder="Filter by service, person or text"
          value={filter}
          onInput={(event) => setFilter(event.currentTarget.value)}
        />
        <select aria-label="Kind" value={kind} onChange={(event) => (location.hash = hashOf(["changes"], { service, kind: event.currentTarget.value }))}>
          <option value="">All kinds</option>
          {Object.entries(kKindNames).map(([value, name]) => (
            <option key={value} value={value}>
              {name}
            </option>
          ))}
        </select>
        {service !== "" && (
          <a href={hashOf(["changes"], { kind })} aria-label="Show the changes of all services">
            Only {service} ×
          </a>
        )}
      </div>
      <Live loaded={loaded} what="changes" part="change log">
        {({ entries, more, warnings }) => (
          <>
            <TimelineWarnings warnings={more ? [...warnings, "Older changes are left out. Choose a shorter time range."] : warnings} />
            <DataTable
              label="Changes"
              rows={entries.map((entry, index) => ({ ...entry, number: entries.length - index })).filter(matches)}
              rowKey={({ number }) => String(number)}
              empty={entries.length === 0 ? "Nothing has changed in this time range." : "No change matches the filter."}
              columns={kColumns}
            />
          </>
        )}
      </Live>
    </>
  );
}

function Remarks({ entry: { kind, time, services, trace_id, error } }: { entry: TimelineEntry }) {
  if (error !== undefined) return <Status tone="bad">failed: {error}</Status>;
  if (kind !== "crash") return null;
  const report = fixedRange(Date.parse(time) - kCrashReportMs, Date.parse(time));
  return (
    <span class="actions">
      <a href={withRange(hashOf(["logs"], { service: services[0] }), report)}>Last lines</a>
      {trace_id !== "" && <a href={traceHash(trace_id)}>Trace</a>}
    </span>
  );
}

const kColumns: Column<TimelineEntry>[] = [
  { title: "What", cell: (entry) => <ChangeLink entry={entry} /> },
  { title: "Time", cell: ({ time }) => <Time at={time} /> },
  { title: "Kind", minor: true, cell: ({ kind }) => <span class="whole">{kKindNames[kind]}</span> },
  { title: "Services", minor: true, cell: ({ services }) => (services.length === 0 ? null : services.flatMap((name, index) => [index > 0 && ", ", <span key={name} class="whole">{name}</span>])) },
  { title: "Who", minor: true, cell: ({ actor }) => actor && <span class="whole">{actor}</span> },
  { title: "Result", minor: true, cell: (entry) => <Remarks entry={entry} /> },
];
