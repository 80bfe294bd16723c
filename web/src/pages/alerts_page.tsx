// SPDX-License-Identifier: Apache-2.0
//
// #/alerts lists the present alerts and those that ended in the time range; ?view=silences and ?view=objectives.
import { useApi, type Loaded } from "../hooks";
import { hashOf, withParams, type Address } from "../model/address";
import { alertHash, kAlertTones, type Alert, type AlertList } from "../model/alerts";
import { formatAge, plural } from "../model/format";
import { rangeParams, type TimeRange } from "../model/time_range";
import { DataTable, type Column } from "../parts/data_table";
import { Card, Live, PageHead, Tabs } from "../parts/live";
import { Objectives } from "../parts/objectives";
import { RangePicker, useRange } from "../parts/range_picker";
import { Silences } from "../parts/silences";
import { Age, Status, Time } from "../parts/small";
import { TimelineWarnings } from "../parts/timeline";
import "../style/incidents.css";
import { AlertPage } from "./alert_page";

export const kAlertsRange = "24h";
const kRefreshMs = 3000;
const kViews = { "": "Alerts", silences: "Silences", objectives: "Objectives" };

export function useAlerts(range: TimeRange): Loaded<AlertList> {
  return useApi<AlertList>(withParams("/api/alerts", rangeParams(range)), kRefreshMs);
}

export function AlertsPage({ address }: { address: Address }) {
  const [id] = address.path;
  if (id !== undefined) return <OneAlert key={id} id={id} at={address.params.get("at")} />;
  const view = address.params.get("view") ?? "";
  const tabs = Object.entries(kViews).map(([name, text]) => ({ text, hash: hashOf(["alerts"], { view: name }), current: name === view }));
  return (
    <>
      <PageHead title="Alerts" actions={view === "" && <RangePicker fallback={kAlertsRange} />} />
      <Tabs label="Views of the alerts" tabs={tabs} />
      {view === "silences" ? <Silences /> : view === "objectives" ? <Objectives /> : <Lists />}
    </>
  );
}

function OneAlert({ id, at }: { id: string; at: string | null }) {
  return <AlertPage id={id} at={at} loaded={useAlerts(useRange(kAlertsRange))} />;
}

function Lists() {
  return (
    <Live loaded={useAlerts(useRange(kAlertsRange))} what="alerts" part="collector">
      {({ alerts, more, rules, warnings }) => {
        const table = (label: string, ended: boolean, empty: string) => (
          <Card title={label}>
            <DataTable
              label={label}
              columns={kColumns}
              rows={alerts.filter(({ until }) => (until !== undefined) === ended)}
              rowKey={({ id, since }) => `${id} ${since}`}
              empty={empty}
            />
          </Card>
        );
        return (
          <div class="stack alerts">
            <TimelineWarnings warnings={more ? [...warnings, `Only the first ${plural(alerts.length, "alert")} are listed.`] : warnings} />
            {table("Now", false, `No alert is firing or pending. The collector evaluates ${plural(rules, "rule")}.`)}
            {table("Ended", true, "No alert has ended in this time range.")}
          </div>
        );
      }}
    </Live>
  );
}

function otherLabels({ labels, service }: Alert): string | null {
  const others = Object.entries(labels).filter(([name, value]) => name !== "alertname" && value !== service);
  return others.map((pair) => pair.join("=")).join(", ") || null;
}

const kColumns: Column<Alert>[] = [
  { title: "Alert", cell: (alert) => <a href={alertHash(alert)}>{alert.name || "Alert"}</a> },
  { title: "State", cell: ({ state }) => <Status tone={kAlertTones[state]}>{state}</Status> },
  { title: "Service", minor: true, cell: ({ service }) => (service === "" ? null : <span class="whole">{service}</span>) },
  { title: "Since", minor: true, cell: ({ since }) => <Time at={since} /> },
  {
    title: "For",
    minor: true,
    cell: ({ since, until }) => (until === undefined ? <Age since={since} /> : <span class="whole">up to {formatAge(Date.parse(until) - Date.parse(since))}</span>),
  },
  { title: "What", minor: true, cell: ({ annotations }) => annotations["description"] ?? annotations["summary"] ?? null },
  { title: "Labels", minor: true, cell: otherLabels },
];
