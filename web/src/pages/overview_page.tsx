// SPDX-License-Identifier: Apache-2.0
import { useContext, useState } from "preact/hooks";
import { useApi, useRangeApi, useTitle } from "../hooks";
import { internalLink } from "../model/address";
import type { Chart } from "../model/chart";
import { formatNumber } from "../model/format";
import type { Overview, Problem, ServiceMap } from "../model/overview";
import { describeRange, periodOf, presetSince, type TimeRange } from "../model/time_range";
import { Card, Live } from "../parts/live";
import { useChart } from "../parts/metric_chart";
import { ResourceCharts } from "../parts/performance";
import { ChosenRange, RangePicker, useRange } from "../parts/range_picker";
import { ServiceMapView } from "../parts/service_map";
import { Age, Status } from "../parts/small";
import { RecentChanges, WithChanges } from "../parts/timeline";
import { TrafficCharts } from "../parts/traffic_charts";
import "../style/overview.css";
import { kAlertsRange } from "./alerts_page";
import { RecentAlerts } from "./recent_alerts";

const kFirstProblems = 8;
// Until a range is chosen, the map and the traffic show the present. The lists and the use of processor and memory reach
// back to last night, because they are the first step to the cause of an incident that is over.
const kChartsRange = "15m";
const kMapRange = "5m";
const kMapLongestMs = 3_600_000;

export function OverviewPage() {
  const overview = useApi<Overview>("/api/overview");
  useTitle(overview.data?.problems.length ? overview.data.summary : "Overview");
  return (
    <Live loaded={overview} what="the overview" part="platform">
      {(data) => <Content overview={data} />}
    </Live>
  );
}

/** The server limits the map to the end of a long range. */
function mapRangeOf(range: TimeRange): TimeRange {
  const { from, to } = periodOf(range);
  return to - from <= kMapLongestMs ? range : "since" in range ? { since: "1h" } : { from: to - kMapLongestMs, to };
}

function Content({ overview }: { overview: Overview }) {
  const range = useRange(kChartsRange);
  const isChosen = useContext(ChosenRange) !== null;
  const mapRange = mapRangeOf(useRange(kMapRange));
  const map = useRangeApi<ServiceMap>("/api/map", {}, mapRange);
  const mapTime = describeRange(mapRange).replace("Last", "last");
  const healthy = overview.services.filter((service) => service.healthy).length;
  const entering = map.data?.edges.filter(({ from }) => from === "clients").reduce((sum, { rate }) => sum + rate, 0);
  const facts = [
    !("since" in range) && "now",
    overview.problems.length > 0 && `${healthy} of ${overview.services.length} services healthy`,
    entering !== undefined && `${formatNumber(entering)} requests/s (${mapTime})`,
  ];
  return (
    <WithChanges range={useRange(kAlertsRange)}>
      <div class="page-head">
        <h1 class="verdict" aria-live="polite">
          {overview.summary}
        </h1>
        <p class="totals">{facts.filter(Boolean).join(" · ")}</p>
        <div class="page-actions">
          <RangePicker fallback={kChartsRange} />
        </div>
      </div>
      <div class="overview">
        <div class="stack">
          {overview.problems.length > 0 && <Problems problems={overview.problems} />}
          <Card title={`Calls, ${mapTime}`}>
            <Live loaded={map} what="the service map" part="collector">
              {(data) => <ServiceMapView map={data} overview={overview} />}
            </Live>
          </Card>
          <TrafficCharts range={range} />
          {isChosen ? <ResourceCharts range={range} /> : <ResourcesOfTheDay />}
        </div>
        <div class="stack">
          <RecentAlerts />
          <RecentChanges />
        </div>
      </div>
    </WithChanges>
  );
}

/** The time of the step before the first one with a value. */
function startOf({ start, step_seconds, series }: Chart): number {
  const first = series[0]?.values.findIndex((value) => value !== null);
  return first === undefined ? Date.now() : 1000 * (start + (first - 1) * step_seconds);
}

/** Over a day, or as far back as there are metrics, so that a young system fills its charts. */
function ResourcesOfTheDay() {
  const { data, error } = useChart({ query: "count(count_over_time(process_resident_memory_bytes[$__rate_interval]))" }, { since: kAlertsRange });
  if (data === null && error === null) return null;
  const since = data === null ? kChartsRange : presetSince(startOf(data), kChartsRange, kAlertsRange);
  return <ResourceCharts range={{ since }} hasOwnRange={since !== kChartsRange} />;
}

function Problems({ problems }: { problems: Problem[] }) {
  const [all, setAll] = useState(false);
  return (
    <section class="table-frame" aria-label="Problems, worst first">
      <ol class="problems">
        {(all ? problems : problems.slice(0, kFirstProblems)).map((problem) => (
          <li key={problem.id}>
            <div>
              <Status tone={problem.severity === "warning" ? "warn" : "bad"}>
                <span class="visually-hidden">{problem.severity}: </span>
                <strong>{problem.title}</strong>
              </Status>
              <p class="problem-cause">{problem.cause}</p>
            </div>
            <Age since={problem.since} />
            <a href={internalLink(problem.link)} aria-label={`${problem.link_text}: ${problem.title}`}>
              {problem.link_text}
            </a>
          </li>
        ))}
      </ol>
      {problems.length > kFirstProblems && (
        <button type="button" class="quiet more" aria-expanded={all} onClick={() => setAll(!all)}>
          {all ? "Show only the worst" : `Show ${problems.length - kFirstProblems} more`}
        </button>
      )}
    </section>
  );
}
