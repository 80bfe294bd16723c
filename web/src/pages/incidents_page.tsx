// SPDX-License-Identifier: Apache-2.0
//
// #/incidents: those that were sent. #/incidents/{id}: the page to which a message links, with the evidence.
import { useApi } from "../hooks";
import { hashOf, type Address } from "../model/address";
import { rangeOfAlert } from "../model/alerts";
import { marksOf, stateOf, type Incident, type IncidentList } from "../model/incidents";
import type { Overview } from "../model/overview";
import { traceHash } from "../model/route";
import { withRange, type TimeRange } from "../model/time_range";
import { DataTable } from "../parts/data_table";
import { Card, Live, PageHead } from "../parts/live";
import { ResourceCharts, SlowStatements } from "../parts/performance";
import { ProblemList } from "../parts/problem_list";
import { RangePicker, useRange } from "../parts/range_picker";
import { ServiceMapView, useServiceMap } from "../parts/service_map";
import { SilenceButton } from "../parts/silences";
import { Status, Time } from "../parts/small";
import { ChangeLink, RecentChanges, TimelineWarnings, WithChanges } from "../parts/timeline";
import { TrafficCharts } from "../parts/traffic_charts";
import { Lines } from "./alert_page";

const kNoServices: Overview = { summary: "", problems: [], services: [] };

export function IncidentsPage({ address }: { address: Address }) {
  const [id] = address.path;
  return id === undefined ? <List /> : <One key={id} id={id} />;
}

function State({ incident }: { incident: Incident }) {
  const tone = incident.until !== undefined ? "quiet" : incident.silenced || incident.severity === "warning" ? "warn" : "bad";
  return <Status tone={tone}>{stateOf(incident)}</Status>;
}

function List() {
  const loaded = useApi<IncidentList>("/api/incidents");
  return (
    <>
      <PageHead title="Incidents" />
      <Live loaded={loaded} what="incidents" part="platform">
        {({ incidents, sending }) => (
          <DataTable
            label="Incidents"
            rows={incidents}
            rowKey={({ id }) => id}
            empty={sending ? "No problem has lasted long enough to be sent." : "Incidents are recorded once they are sent, which takes a receiver under telemetry.alerts."}
            columns={[
              { title: "What happened", cell: ({ id, title }) => <a href={hashOf(["incidents", id])}>{title}</a> },
              { title: "Origin", cell: ({ origin }) => origin || null },
              { title: "State", cell: (incident) => <State incident={incident} /> },
              { title: "From", minor: true, cell: ({ since }) => <Time at={since} /> },
              { title: "Until", minor: true, cell: ({ until }) => (until === undefined ? null : <Time at={until} />) },
            ]}
          />
        )}
      </Live>
    </>
  );
}

function One({ id }: { id: string }) {
  const loaded = useApi<Incident>(`/api/incidents/${encodeURIComponent(id)}`);
  return (
    <>
      {loaded.data === null && <PageHead title="Incident" actions={<a href="#/incidents">All incidents</a>} />}
      <Live loaded={loaded} what="the incident" part="platform">
        {(incident) => <Details incident={incident} reload={loaded.reload} />}
      </Live>
    </>
  );
}

function Details({ incident, reload }: { incident: Incident; reload: () => void }) {
  const range = useRange(rangeOfAlert(incident));
  const map = useServiceMap(range);
  // What an outside API or a database does shows only in the service that calls it.
  const caller = incident.origin.includes("(the database ") ? incident.victims.at(-1) : undefined;
  const service = caller || incident.service || (incident.problems.find((problem) => problem.service !== "")?.service ?? "");
  const actions = (
    <>
      {incident.until === undefined && !incident.silenced && <SilenceButton labels={{ alertname: "Problem", problem: incident.key }} onDone={reload} />}
      {incident.silenced && <a href="#/alerts?view=silences">Silences</a>}
      <RangePicker fallback={rangeOfAlert(incident)} />
    </>
  );
  return (
    <WithChanges range={range}>
      <PageHead title={incident.title} actions={actions}>
        <State incident={incident} />
      </PageHead>
      <div class="overview">
        <div class="stack">
          <Facts incident={incident} service={service} range={range} />
          <ProblemList problems={incident.problems} />
          <Card title="Service map">
            <Live loaded={map} what="the service map" part="collector">
              {(data) => <ServiceMapView map={data} overview={kNoServices} {...marksOf([incident], data)} />}
            </Live>
          </Card>
          <TrafficCharts service={service || undefined} range={range} />
          <ResourceCharts service={service || undefined} range={range} />
          {service !== "" && <SlowStatements service={service} range={range} onlyIfAny />}
          <Lines service={service} range={range} />
        </div>
        <div class="stack">
          <RecentChanges />
        </div>
      </div>
    </WithChanges>
  );
}

function Facts({ incident, service, range }: { incident: Incident; service: string; range: TimeRange }) {
  const { origin, cause, doubt, victims, since, until, trace_id, context } = incident;
  const link = (text: string, page: string[], params = {}) => <a href={withRange(hashOf(page, params), range)}>{text}</a>;
  const links = (
    <span class="links">
      {trace_id !== "" && <a href={traceHash(trace_id)}>A typical trace</a>}
      {service !== "" && link("Service", ["services", service])}
      {link("Logs", ["logs"], { service })}
      {service !== "" && link("Profile", ["profiles"], { service })}
    </span>
  );
  const facts = [
    ["origin", origin],
    ["cause", [cause, context?.log].filter(Boolean).join("\n")],
    ["uncertain", doubt],
    ["only victims", victims.join(", ")],
  ];
  return (
    <Card title="Evidence" actions={links}>
      <dl class="alert-facts incident-facts">
        {facts.filter(([, text]) => text !== "").map(([name, text]) => [<dt key={name}>{name}</dt>, <dd key={`${name} text`}>{text}</dd>])}
        {context && <dt>just before</dt>}
        {context && (
          <dd>
            {context.changes.length === 0 && "no change that is known"}
            {context.changes.map((entry, index) => (
              <p key={index}>
                <Time at={entry.time} /> <ChangeLink entry={entry} />
                {entry.actor !== "" && ` by ${entry.actor}`}
              </p>
            ))}
          </dd>
        )}
        <dt>{until === undefined ? "since" : "from"}</dt>
        <dd>
          <Time at={since} />
          {until !== undefined && " to about "}
          {until !== undefined && <Time at={until} />}
        </dd>
      </dl>
      <TimelineWarnings warnings={context?.missing ?? []} />
    </Card>
  );
}
