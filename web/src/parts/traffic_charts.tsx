// SPDX-License-Identifier: Apache-2.0
//
// Requests, errors and latency over time, from GET /api/traffic: <TrafficCharts service="order" />. The current rates
// of all services are in GET /api/map: {"nodes": [{"name", "rate", "error_rate"}], "edges": [...]}, per second.
import { useApi } from "../hooks";
import { withParams } from "../model/address";
import type { Point } from "../model/chart";
import { formatDuration, formatNumber } from "../model/format";
import { TimeChart } from "./time_chart";

const kRefreshMs = 5000;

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

interface TrafficProps {
  /** Without a service, the charts show the requests that enter the system. */
  service?: string;
  minutes?: number;
  marks?: { time: number; text: string }[];
}

export function TrafficCharts({ service, minutes = 15, marks }: TrafficProps) {
  const { data, error } = useApi<Traffic>(withParams("/api/traffic", { service, minutes }), kRefreshMs);
  if (data === null) return error && <p class="empty">No charts: {error.message}.</p>;
  const shared = { from: Date.parse(data.from), to: Date.parse(data.to), marks };
  const points = (read: (sample: Sample) => number | undefined) =>
    data.samples.map((sample): Point => [Date.parse(sample.time), read(sample) ?? null]);
  const failed = points(({ rate, error_rate }) => (rate ? (100 * (error_rate ?? 0)) / rate : undefined));
  return (
    <div class="charts">
      <TimeChart
        {...shared}
        title="Requests"
        format={formatNumber}
        lines={[{ name: "per second", points: points((sample) => sample.rate) }]}
      />
      <TimeChart
        {...shared}
        title="Errors"
        format={(value) => `${formatNumber(value)} %`}
        lines={[{ name: "of requests", tone: "bad", points: failed }]}
      />
      <TimeChart
        {...shared}
        title="Latency"
        format={(seconds) => formatDuration(seconds * 1e6)}
        lines={[
          { name: "p50", points: points((sample) => sample.p50_seconds) },
          { name: "p99", tone: "other", points: points((sample) => sample.p99_seconds) },
        ]}
      />
    </div>
  );
}
