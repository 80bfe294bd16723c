// SPDX-License-Identifier: Apache-2.0
//
// The services' objectives, and what is left of their error budgets.
import { useApi } from "../hooks";
import { hashOf } from "../model/address";
import type { Objective } from "../model/alerts";
import { formatNumber } from "../model/format";
import { DataTable, type Column } from "./data_table";
import { Live } from "./live";
import { metricsHash } from "./metric_chart";

const kRefreshMs = 15_000;

function percent(share: number): string {
  return `${Number((100 * share).toFixed(3))} %`;
}

function Budget({ left }: { left: number | undefined }) {
  if (left === undefined) return <span class="none">no requests</span>;
  return (
    <span class="budget">
      <meter min={0} max={1} low={0.1} high={0.3} optimum={1} value={left} aria-hidden="true" />
      {left < 0 ? `none; spent ${formatNumber(1 - left)} times` : `${Math.floor(100 * left + 1e-6)} %`}
    </span>
  );
}

const kColumns: Column<Objective>[] = [
  { title: "Service", cell: ({ service }) => <a href={hashOf(["services", service])}>{service}</a> },
  { title: "Objective", cell: ({ kind, target, threshold }) => `${percent(target)} ${kind === "latency" ? `within ${threshold}` : "succeed"}` },
  { title: "Achieved", numeric: true, minor: true, cell: ({ achieved }) => (achieved === undefined ? null : percent(achieved)) },
  { title: "Budget left", minor: true, cell: ({ budget_left }) => <Budget left={budget_left} /> },
  { title: "Burn rate, last hour", numeric: true, minor: true, cell: ({ burn_rate }) => (burn_rate === undefined ? null : `${burn_rate.toFixed(1)}×`) },
  { title: "Chart", minor: true, cell: ({ query }) => <a href={metricsHash({ query, unit: "ratio" })}>Bad requests</a> },
];

export function Objectives() {
  const loaded = useApi<{ objectives: Objective[] }>("/api/objectives", kRefreshMs);
  return (
    <Live loaded={loaded} what="objectives" part="collector">
      {({ objectives }) => (
        <>
          <p class="toolbar muted">The budget is the share of bad requests that an objective allows, over the last 30 days or as far as metrics are kept.</p>
          <DataTable
            label="Objectives"
            columns={kColumns}
            rows={objectives}
            rowKey={({ service, kind, threshold }) => `${service} ${kind} ${threshold}`}
            empty={
              <>
                No service has objectives. Give one <code>{"slo: {availability: 99.9, latency: 300ms}"}</code> in the project file.
              </>
            }
          />
        </>
      )}
    </Live>
  );
}
