// SPDX-License-Identifier: Apache-2.0
//
// Requests, errors and latency over time, from GET /api/traffic: <TrafficCharts service="order" range={range} />
import { useMemo } from "preact/hooks";
import { useRangeApi } from "../hooks";
import { formatEstimate } from "../model/chart";
import type { TimeRange } from "../model/time_range";
import { TimeChart, type ChartContent } from "./time_chart";

interface Sample {
  time: string;
  rate?: number;
  error_rate?: number;
  p50_seconds?: number;
  p99_seconds?: number;
}

interface Traffic {
  from: string;
  to: string;
  samples: Sample[];
}

function contentsOf({ from, to, samples }: Traffic): ChartContent[] {
  const shared = { period: { from: Date.parse(from), to: Date.parse(to) }, times: samples.map(({ time }) => Date.parse(time) / 1000) };
  const values = (read: (sample: Sample) => number | undefined) => samples.map((sample) => read(sample) ?? null);
  const failed = values(({ rate, error_rate }) => (rate ? (error_rate ?? 0) / rate : undefined));
  const quantiles = [
    { name: "p50", color: "--accent", values: values((sample) => sample.p50_seconds) },
    { name: "p99", color: "--service-1", values: values((sample) => sample.p99_seconds) },
  ];
  return [
    { ...shared, unit: "/s", lines: [{ name: "requests", values: values((sample) => sample.rate) }] },
    { ...shared, unit: "ratio", lines: [{ name: "failed", color: "--bad", values: failed }] },
    { ...shared, unit: "seconds", format: formatEstimate, lines: quantiles },
  ];
}

/** Without a service, the charts show the requests that enter the system. */
export function TrafficCharts({ service, range }: { service?: string; range: TimeRange }) {
  const { data, error } = useRangeApi<Traffic>("/api/traffic", { service }, range);
  const contents = useMemo(() => (data === null ? [] : contentsOf(data)), [data]);
  if (data === null && error !== null) return <p class="empty">No charts: {error.message}.</p>;
  return (
    <div class="charts">
      {["Requests", "Errors", "Latency"].map((title, index) => (
        <TimeChart key={title} title={title} content={contents[index] ?? null} />
      ))}
    </div>
  );
}
