// SPDX-License-Identifier: Apache-2.0
//
// #/metrics?metric=&view=&by=&where= plots a metric from the list, and #/metrics?query= plots PromQL.
import { useState } from "preact/hooks";
import { useApi } from "../hooks";
import { withParams, type Address } from "../model/address";
import { labelIs, panelOf, panelParams, seriesSelector, type Metric, type Panel } from "../model/chart";
import { plural } from "../model/format";
import { withRepeatedParams } from "../model/search_terms";
import { rangeParams, type TimeRange } from "../model/time_range";
import { Choice } from "../parts/fields";
import { Live, PageHead } from "../parts/live";
import { LoadedChart, metricsHash, useChart } from "../parts/metric_chart";
import { QueryEditor, useLabels } from "../parts/query_editor";
import { RangePicker, useRange } from "../parts/range_picker";
import { WithChanges } from "../parts/timeline";
import "../style/metrics.css";
import { AddToBoard, kMetricsRange, MetricsTabs } from "./boards_page";

const kListRefreshMs = 15_000;
const kMaxListedMetrics = 500;
const kViewNames = {
  rate: "Per second",
  total: "Total",
  sum: "Sum",
  average: "Average",
  max: "Maximum",
  min: "Minimum",
  quantiles: "Quantiles",
  heatmap: "Heat map",
  mean: "Mean",
};

export function MetricsPage({ address }: { address: Address }) {
  const range = useRange(kMetricsRange);
  const panel = panelOf(address.params);
  const service = address.params.get("service") ?? "";
  const list = useApi<{ metrics: Metric[] }>(withParams("/api/metrics", { service, ...rangeParams(range) }), kListRefreshMs);
  const hashOfPanel = (next: Panel, of = service) => withRepeatedParams("#/metrics", { ...panelParams(next), service: of });
  return (
    <WithChanges range={range}>
      <PageHead title="Metrics" actions={<RangePicker fallback={kMetricsRange} />} />
      <MetricsTabs current={panel.query === undefined ? "Browse" : "PromQL"} />
      {panel.query !== undefined ? (
        <div class="stack">
          <QueryEditor
            query={panel.query}
            metrics={list.data?.metrics ?? []}
            range={range}
            onRun={(query) => (location.hash = query === "" ? "#/metrics?query=" : metricsHash({ ...panel, query }))}
          />
          {panel.query !== "" && <PanelChart panel={panel} range={range} />}
        </div>
      ) : (
        <div class="metrics">
          <Live loaded={list} what="metrics" part="collector">
            {({ metrics }) => <MetricList metrics={metrics} chosen={panel.metric} service={service} range={range} hashOfPanel={hashOfPanel} />}
          </Live>
          {panel.metric === undefined ? (
            <p class="empty">Choose a metric. A counter appears as its rate, and a histogram as its quantiles.</p>
          ) : (
            <div class="stack">
              <Controls key={panel.metric} panel={panel} metric={list.data?.metrics.find(({ name }) => name === panel.metric)} range={range} hashOfPanel={hashOfPanel} />
              <PanelChart panel={panel} range={range} />
            </div>
          )}
        </div>
      )}
    </WithChanges>
  );
}

interface Linking {
  range: TimeRange;
  hashOfPanel: (panel: Panel, service?: string) => string;
}

function MetricList({ metrics, chosen, service, range, hashOfPanel }: Linking & { metrics: Metric[]; chosen?: string; service: string }) {
  const [filter, setFilter] = useState("");
  const services = useLabels("", "job", range);
  const words = filter.toLowerCase().split(/\s+/);
  const found = metrics.filter(({ name, help }) => words.every((word) => `${name} ${help}`.toLowerCase().includes(word)));
  // What the collector derives from spans has no job.
  const whereOf = (name: string) => (service === "" ? [] : [labelIs(/^(traces_|service:|ALERTS)/.test(name) ? "service" : "job", service)]);
  return (
    <section class="card metric-list" aria-label="All metrics">
      <input type="search" aria-label="Filter metrics" placeholder="Filter by name or meaning" value={filter} onInput={(event) => setFilter(event.currentTarget.value)} />
      <Choice label="Service" value={service} options={services} all="All" onChange={(name) => (location.hash = hashOfPanel({}, name))} />
      <ul>
        {found.slice(0, kMaxListedMetrics).map(({ name, type, help }) => (
          <li key={name}>
            <a href={hashOfPanel({ metric: name, where: whereOf(name) })} title={`${type}: ${help}`} aria-current={name === chosen ? "true" : undefined}>
              {name}
            </a>
          </li>
        ))}
      </ul>
      <p class="chart-note">
        {plural(found.length, "metric")}
        {found.length > kMaxListedMetrics && `; the first ${kMaxListedMetrics} are listed`}
      </p>
    </section>
  );
}

function Controls({ panel, metric, range, hashOfPanel }: Linking & { panel: Panel; metric: Metric | undefined }) {
  const { by = [], where = [] } = panel;
  const [label, setLabel] = useState("");
  const selector = metric === undefined ? null : seriesSelector(metric);
  const labels = useLabels(selector, "", range);
  const values = useLabels(label === "" ? null : selector, label, range);
  const go = (change: Panel) => (location.hash = hashOfPanel({ ...panel, ...change }));
  const keepOnly = (value: string) => {
    setLabel("");
    go({ where: [...where.filter((one) => !one.startsWith(`${label}=`)), labelIs(label, value)] });
  };
  const chips = [
    ...by.map((name) => ({ text: `by ${name}`, without: { by: by.filter((other) => other !== name) } })),
    ...where.map((text) => ({ text, without: { where: where.filter((other) => other !== text) } })),
  ];
  const views = metric?.views ?? [];
  return (
    <div class="search metric-controls">
      {metric !== undefined && <p class="muted">{[metric.help, `(${metric.type})`].join(" ")}</p>}
      <Choice label="Show" narrow value={panel.view ?? views[0] ?? ""} options={views} names={kViewNames} onChange={(view) => go({ view })} />
      <Choice
        key={by.join()}
        label="Split by"
        value=""
        all="Choose a label"
        options={labels.filter((name) => !by.includes(name))}
        disabled={panel.view === "heatmap"}
        onChange={(name) => go({ by: [...by, name] })}
      />
      <Choice label="Only where" value={label} all="Choose a label" options={labels} onChange={setLabel} />
      {label !== "" && <Choice label="Is" value="" all="Choose a value" options={values} onChange={keepOnly} />}
      {chips.length > 0 && (
        <p class="links">
          {chips.map(({ text, without }) => (
            <a key={text} href={hashOfPanel({ ...panel, ...without })} aria-label={`Remove: ${text}`}>
              {text} ×
            </a>
          ))}
        </p>
      )}
    </div>
  );
}

function PanelChart({ panel, range }: { panel: Panel; range: TimeRange }) {
  const loaded = useChart(panel, range);
  const query = panel.query === undefined ? loaded.data?.queries.at(-1) : undefined;
  return (
    <>
      <LoadedChart loaded={loaded} panel={panel.query === undefined ? panel : { ...panel, title: "Result" }} range={range} tall actions={<AddToBoard panel={panel} />} />
      {query !== undefined && (
        <p class="chart-note">
          <code>{query}</code> <a href={metricsHash({ query, unit: panel.view === "heatmap" ? "" : loaded.data?.unit })}>Edit as PromQL</a>
        </p>
      )}
    </>
  );
}
