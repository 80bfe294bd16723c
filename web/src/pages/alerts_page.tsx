// SPDX-License-Identifier: Apache-2.0
import { Fragment } from "preact";
import { useApi } from "../hooks";
import { hashOf, type Address } from "../model/address";
import type { FiringAlert, Overview } from "../model/overview";
import { Card, Live, PageHead } from "../parts/live";
import { Age } from "../parts/small";

/** #/alerts lists all firing alerts, and #/alerts/{id} one. */
export function AlertsPage({ address }: { address: Address }) {
  const [id] = address.path;
  const overview = useApi<Overview>("/api/overview");
  return (
    <>
      <PageHead title="Firing alerts">{id !== undefined && <a href="#/alerts">Show all</a>}</PageHead>
      <Live loaded={overview} what="alerts" part="collector">
        {({ alerts }) => {
          const shown = alerts.filter((alert) => id === undefined || alert.id === id);
          if (shown.length === 0) return <p class="empty">{id === undefined ? "No alert is firing." : "This alert has ended."}</p>;
          return (
            <div class="stack">
              {shown.map((alert) => (
                <AlertCard key={alert.id} alert={alert} />
              ))}
            </div>
          );
        }}
      </Live>
    </>
  );
}

function AlertCard({ alert: { labels, annotations, since, suppressed } }: { alert: FiringAlert }) {
  const service = labels["service"];
  const links = service !== undefined && (
    <span class="actions">
      <a href={hashOf(["services", service])}>Service</a> · <a href={hashOf(["logs"], { service })}>Logs</a> ·
      <a href={hashOf(["traces"], { service, errors: true })}>Failed traces</a>
    </span>
  );
  return (
    <Card title={`${labels["alertname"] ?? "Alert"}${suppressed ? " (silenced)" : ""}`} actions={links}>
      <dl class="alert-facts">
        <dt>firing for</dt>
        <dd>
          <Age since={since} />
        </dd>
        {[...Object.entries(annotations), ...Object.entries(labels)].map(([name, value], index) => (
          <Fragment key={index}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </Fragment>
        ))}
      </dl>
    </Card>
  );
}
