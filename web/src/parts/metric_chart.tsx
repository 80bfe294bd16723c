// SPDX-License-Identifier: Apache-2.0
//
// A metric or a query over the time range: <MetricChart panel={{ metric: "orders_total", by: ["job"] }} range={range} />
import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { useApi, type Loaded } from "../hooks";
import { isServiceLine, panelParams, titleOf, type Chart, type Panel } from "../model/chart";
import { withRepeatedParams } from "../model/search_terms";
import { rangeParams, refreshOf, withRange, type TimeRange } from "../model/time_range";
import { serviceColors } from "./colors";
import { TimeChart, type ChartContent } from "./time_chart";

interface ChartLook {
  panel: Panel;
  range: TimeRange;
  tall?: boolean;
  threshold?: number;
  /** Where the name of a line leads. */
  linkOf?: (labels: Record<string, string>) => string;
  /** By default, a link to the Metrics page. */
  actions?: ComponentChildren;
  /** Below the chart. */
  note?: string;
}

export function metricsHash(panel: Panel): string {
  return withRepeatedParams("#/metrics", panelParams(panel));
}

export function useChart(panel: Panel, range: TimeRange, limit?: number): Loaded<Chart> {
  const path = withRepeatedParams("/api/chart", { ...panelParams(panel), ...rangeParams(range), limit: String(limit ?? "") });
  return useApi<Chart>(path, refreshOf(range));
}

/** Of more than `limit` lines, it shows those with the highest peaks. */
export function MetricChart({ limit, ...look }: ChartLook & { limit?: number }) {
  return <LoadedChart loaded={useChart(look.panel, look.range, limit)} {...look} />;
}

export function LoadedChart({ loaded, panel, range, tall, threshold, linkOf, actions, note }: ChartLook & { loaded: Loaded<Chart> }) {
  const { data, error } = loaded;
  const content = useMemo((): ChartContent | null => {
    if (data === null) return null;
    const period = { from: Date.parse(data.from), to: Date.parse(data.to) };
    const steps = Math.floor((period.to / 1000 - data.start) / data.step_seconds) + 1;
    const colors = data.series.every(isServiceLine) ? serviceColors.assign(data.series.map(({ name }) => name)) : null;
    const colorOf = (name: string) => (colors === null ? undefined : `--service-${colors.get(name)}`);
    return {
      period,
      times: Array.from({ length: steps }, (_, step) => data.start + step * data.step_seconds),
      lines: data.series.map(({ name, labels, values }) => ({ name: name || data.view, values, color: colorOf(name), link: linkOf?.(labels) })),
      unit: data.unit,
      buckets: data.buckets,
      exemplars: data.exemplars,
      threshold,
    };
  }, [data, threshold]);
  const explore = (
    <a href={withRange(metricsHash(panel), range)} aria-label={`Explore ${titleOf(panel)}`}>
      Explore
    </a>
  );
  return (
    <TimeChart title={titleOf(panel)} content={content} tall={tall} actions={actions ?? explore}>
      {error !== null && (
        <p class="failure" role="alert">
          {error.message}
        </p>
      )}
      {note !== undefined && <p class="chart-note">{note}</p>}
      {data !== null && data.omitted > 0 && (
        <p class="chart-note">
          The {data.series.length} highest of {(data.series.length + data.omitted).toLocaleString("en")}.
        </p>
      )}
      {[...new Set(data?.warnings)].map((warning) => (
        <p key={warning} class="chart-note">
          {warning}
        </p>
      ))}
    </TimeChart>
  );
}
