// SPDX-License-Identifier: Apache-2.0
import { useState } from "preact/hooks";
import { useApi, useTitle } from "../hooks";
import { hashOf, internalLink } from "../model/address";
import { formatNumber } from "../model/format";
import type { Change, FiringAlert, Overview, Problem, ServiceMap } from "../model/overview";
import { Card, Live } from "../parts/live";
import { ServiceMapView } from "../parts/service_map";
import { Age, Status, Time } from "../parts/small";
import { TrafficCharts } from "../parts/traffic_charts";
import "../style/overview.css";

const kSlowRefreshMs = 5000;
const kFirstProblems = 8;
const kRecentItems = 6;

export function OverviewPage() {
  const overview = useApi<Overview>("/api/overview");
  useTitle(overview.data?.problems.length ? overview.data.summary : "Overview");
  return (
    <Live loaded={overview} what="the overview" part="platform">
      {(data) => <Content overview={data} />}
    </Live>
  );
}

function Content({ overview }: { overview: Overview }) {
  const map = useApi<ServiceMap>("/api/map", kSlowRefreshMs);
  const changes = useApi<{ changes: Change[] }>(`/api/changes?limit=${kRecentItems}`, kSlowRefreshMs).data?.changes ?? [];
  const healthy = overview.services.filter((service) => service.healthy).length;
  const entering = map.data?.edges.filter(({ from }) => from === "clients").reduce((sum, { rate }) => sum + rate, 0);
  const facts = [
    overview.problems.length > 0 && `${healthy} of ${overview.services.length} services healthy`,
    entering !== undefined && `${formatNumber(entering)} requests/s over 5 minutes`,
  ];
  return (
    <>
      <div class="page-head">
        <h1 class="verdict" aria-live="polite">
          {overview.summary}
        </h1>
        <p class="totals">{facts.filter(Boolean).join(" · ")}</p>
      </div>
      <div class="stack">
        <div class="overview">
          <div class="stack">
            {overview.problems.length > 0 && <Problems problems={overview.problems} />}
            <Card title="Calls of the last 5 minutes">
              <Live loaded={map} what="the service map" part="collector">
                {(data) => <ServiceMapView map={data} overview={overview} />}
              </Live>
            </Card>
          </div>
          <div class="stack">
            <Alerts alerts={overview.alerts} />
            <RecentChanges changes={changes} />
          </div>
        </div>
        <TrafficCharts marks={changes.map(({ time, what }) => ({ time: Date.parse(time), text: what }))} />
      </div>
    </>
  );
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

function Alerts({ alerts }: { alerts: FiringAlert[] }) {
  return (
    <Card title="Firing alerts" actions={alerts.length > 0 && <a href="#/alerts">All {alerts.length}</a>}>
      {alerts.length === 0 && <p class="muted">None.</p>}
      <ul class="recent">
        {alerts.slice(0, kRecentItems).map(({ id, labels, since, suppressed }) => (
          <li key={id}>
            <Time at={since} />
            <div>
              <a href={hashOf(["alerts", id])}>{labels["alertname"] ?? "Alert"}</a>
              <p class="muted">{[labels["service"], labels["severity"], suppressed && "silenced"].filter(Boolean).join(" · ")}</p>
            </div>
          </li>
        ))}
      </ul>
    </Card>
  );
}

function RecentChanges({ changes }: { changes: Change[] }) {
  return (
    <Card title="What changed" actions={changes.length > 0 && <a href="#/changes">All changes</a>}>
      {changes.length === 0 && <p class="muted">Nothing has been changed through the dashboard yet.</p>}
      <ul class="recent">
        {changes.map(({ time, what, actor, error }, index) => (
          <li key={index}>
            <Time at={time} />
            <div>
              {what}
              <p class="muted">
                by {actor}
                {error !== undefined && "; failed"}
              </p>
            </div>
          </li>
        ))}
      </ul>
    </Card>
  );
}
