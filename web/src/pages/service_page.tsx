// SPDX-License-Identifier: Apache-2.0
//
// One service: its state and the reason, its instances and their output, its traffic, and its live tasks.
import { useApi } from "../hooks";
import { hashOf } from "../model/address";
import type { Follower } from "../model/config";
import { plural } from "../model/format";
import { servicePath, toneOf, type Exit, type ProjectInstance, type ProjectService } from "../model/project";
import { DataTable, type Column } from "../parts/data_table";
import { Card, Live, PageHead } from "../parts/live";
import { ReleaseList } from "../parts/release_list";
import { RunStatus, ServiceActions } from "../parts/service_actions";
import { Age, Time } from "../parts/small";
import { TaskList } from "../parts/task_list";
import { TrafficCharts } from "../parts/traffic_charts";
import { RegistryView } from "./registry_view";

const kRefreshMs = 1000;
const kDocumentsRefreshMs = 10_000;

export function ServicePage({ name }: { name: string }) {
  const loaded = useApi<ProjectService>(servicePath(name), kRefreshMs);
  if (loaded.data === null && loaded.error?.failure === "not_found") return <RegistryView filter={name} />;
  return (
    <>
      <PageHead title={name} actions={loaded.data && <ServiceActions service={loaded.data} onDone={loaded.reload} />}>
        {loaded.data && <RunStatus state={loaded.data.state} />}
      </PageHead>
      <Live loaded={loaded} what="the service" part="supervisor">
        {(service) => <Details service={service} />}
      </Live>
    </>
  );
}

function Details({ service }: { service: ProjectService }) {
  const { name, build_failure: build, exits, instances } = service;
  const marks = exits.map(({ time, instance, cause }) => ({ time: Date.parse(time), text: `${instance}: ${cause}` }));
  return (
    <div class="stack project">
      <Summary service={service} />
      {build && (
        <Card title="The latest build failed" actions={<Time at={build.time} />} class="build-failure">
          <p class="failure">{build.cause}</p>
          <Lines lines={build.output} label="Output of the build" />
        </Card>
      )}
      {service.managed && <ReleaseList service={name} />}
      <Output service={service} />
      <Card title="Instances">
        <DataTable label="Instances" columns={kColumns} rows={instances} rowKey={(one) => one.name} empty="None." />
      </Card>
      {exits.length > 0 && <Exits exits={exits} />}
      <Card title="Traffic" actions={<a href={hashOf(["traces"], { service: name })}>Traces</a>}>
        <TrafficCharts service={name} marks={marks} />
      </Card>
      <TaskList service={service} />
    </div>
  );
}

function Summary({ service }: { service: ProjectService }) {
  const { name, scaling } = service;
  const isFailing = toneOf(service.state) === "bad";
  return (
    <Card title="Status" class="why">
      {service.reason !== "" && service.reason !== service.desired_reason && (
        <p class={isFailing ? "failure" : undefined}>{service.reason}</p>
      )}
      <dl class="facts">
        <dt>Instances</dt>
        <dd>
          {service.ready} of {service.desired} ready: {service.desired_reason}
        </dd>
        {scaling && <dt>Scaling</dt>}
        {scaling && (
          <dd>
            {scaling.min} to {scaling.max} instances with up to {plural(scaling.concurrency, "request")} each;{" "}
            {scaling.in_flight} in flight, {scaling.waiting} waiting
            {scaling.lag !== undefined && `; consumer lag ${scaling.lag_error || scaling.lag}`}
          </dd>
        )}
        <dt>In this state for</dt>
        <dd>
          <Age since={service.since} />
        </dd>
        {service.managed && <dt>Restarts</dt>}
        {service.managed && <dd>{service.restarts}</dd>}
        {service.depends_on.length > 0 && <dt>Depends on</dt>}
        {service.depends_on.length > 0 && (
          <dd class="actions">
            {service.depends_on.map((other) => (
              <a key={other} href={hashOf(["services", other])}>
                {other}
              </a>
            ))}
          </dd>
        )}
        <dt>Configuration</dt>
        <dd class="actions">
          <Documents service={name} />
        </dd>
      </dl>
    </Card>
  );
}

/** Links to the documents that the service's instances follow. */
function Documents({ service }: { service: string }) {
  const reach = useApi<{ instances: Record<string, Follower[]> }>("/api/config/reach", kDocumentsRefreshMs);
  const followed = Object.entries(reach.data?.instances ?? {})
    .filter(([, followers]) => followers.some((one) => one.service === service))
    .map(([name]) => name);
  if (followed.length === 0) return <a href={hashOf(["config"])}>All documents</a>;
  return (
    <>
      {followed.map((name) => (
        <a key={name} href={hashOf(["config", ...name.split("/")])}>
          {name}
        </a>
      ))}
    </>
  );
}

function Lines({ lines, label }: { lines: string[]; label: string }) {
  if (lines.length === 0) return <p class="empty">No output.</p>;
  return (
    <pre class="text" tabIndex={0} role="group" aria-label={label}>
      {lines.join("\n")}
    </pre>
  );
}

/** The output of the instance that is worst off. A process that has just been restarted has not said why yet. */
function Output({ service }: { service: ProjectService }) {
  const instance = service.instances.find(({ state }) => state === service.state) ?? service.instances[0];
  const hasCrashed = instance ? ["crash_loop", "restarting"].includes(instance.state) : service.state === "failed";
  const exit = hasCrashed ? service.exits.find((one) => !instance || one.instance === instance.name) : undefined;
  const title = `Last lines of ${exit ? `${exit.instance} before it exited` : (instance?.name ?? service.name)}`;
  return (
    <Card title={title} actions={<a href={hashOf(["logs"], { service: service.name })}>All logs</a>} class="last-lines">
      {service.managed && (exit ?? instance) ? (
        <Lines lines={exit?.last_lines ?? instance?.last_lines ?? []} label={title} />
      ) : (
        <p class="empty">skerry dev runs no process of this service.</p>
      )}
    </Card>
  );
}

function Exits({ exits }: { exits: Exit[] }) {
  return (
    <Card title="Recent exits">
      {exits.map(({ time, instance, cause, last_lines }) => (
        <details key={`${time} ${instance}`} class="exit">
          <summary>
            <Time at={time} /> {instance}: {cause}
          </summary>
          <Lines lines={last_lines} label={`Last lines of ${instance}`} />
        </details>
      ))}
    </Card>
  );
}

function Checks({ instance: { probe, registration, reason } }: { instance: ProjectInstance }) {
  const results = [probe, registration?.check].filter((one) => one !== undefined);
  return (
    <>
      {reason !== "" && !results.some(({ result }) => reason.includes(result)) && <div class="bad-text">{reason}</div>}
      {results.map(({ passed, result }) => (
        <div key={result} class={passed ? undefined : "bad-text"}>
          {result}
        </div>
      ))}
      {registration?.drained && <div class="bad-text">drained: {registration.drain_reason || "no reason given"}</div>}
    </>
  );
}

function traitsOf({ registration: entry }: ProjectInstance): string[] {
  if (entry === undefined) return [];
  const named = { version: entry.version, zone: entry.zone, weight: entry.weight === 1 ? "" : String(entry.weight) };
  return [...Object.entries(named).flatMap(([key, value]) => (value === "" ? [] : [`${key} ${value}`])), ...entry.tags];
}

const kColumns: Column<ProjectInstance>[] = [
  { title: "Instance", cell: ({ name, id }) => <span title={id}>{name}</span> },
  { title: "State", cell: ({ state }) => <RunStatus state={state} /> },
  { title: "For", cell: ({ since }) => <Age since={since} /> },
  { title: "PID", numeric: true, minor: true, cell: ({ pid }) => pid },
  { title: "Address", minor: true, cell: ({ registration }) => registration && <code>{registration.address}</code> },
  { title: "Checks", minor: true, cell: (instance) => <Checks instance={instance} /> },
  {
    title: "Traits",
    minor: true,
    cell: (instance) =>
      traitsOf(instance).map((trait) => (
        <span key={trait} class="tag">
          {trait}
        </span>
      )),
  },
];
