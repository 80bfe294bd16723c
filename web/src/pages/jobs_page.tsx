// SPDX-License-Identifier: Apache-2.0
//
// #/jobs: the recurring jobs of all services. #/jobs/{service}/{name}: one job with its runs.
import { useState } from "preact/hooks";
import { useApi } from "../hooks";
import { hashOf, withParams, type Address } from "../model/address";
import { formatDuration } from "../model/format";
import { ActionButton } from "../parts/action";
import { DataTable } from "../parts/data_table";
import { apiPath, MoreEntries, TimeMs, TraceLink, useDone } from "../parts/entries";
import { Live, PageHead } from "../parts/live";
import { UnknownPage } from "../parts/notice";
import { Status, type Tone } from "../parts/small";

interface Run {
  id: string;
  state: string;
  scheduled_ms: number;
  manual: boolean;
  attempt: number;
  instance: string;
  started_ms?: number;
  ended_ms?: number;
  reason: string;
  trace_id: string;
}

interface Job {
  name: string;
  schedule: string;
  zone: string;
  paused: boolean;
  overdue: boolean;
  running: number;
  waiting: number;
  next_ms?: number;
  last?: Run;
}

const kTones: Record<string, Tone> = {
  succeeded: "good",
  running: "good",
  failed: "bad",
  lost: "bad",
  overdue: "bad",
  idle: "quiet",
};

function State({ name }: { name: string }) {
  return <Status tone={kTones[name] ?? "warn"}>{name}</Status>;
}

function stateOf(job: Job): string {
  if (job.paused) return job.running > 0 ? "paused, running" : "paused";
  if (job.overdue) return "overdue";
  if (job.running > 0) return "running";
  return job.waiting > 0 ? "waiting" : "idle";
}

export function JobsPage({ address }: { address: Address }) {
  const [service, name, extra] = address.path;
  if (service === undefined) return <JobList />;
  if (name === undefined || extra !== undefined) return <UnknownPage address={address} />;
  return <JobPage key={address.hash} service={service} name={name} />;
}

function JobList() {
  const loaded = useApi<{ jobs: (Job & { service: string })[]; warnings?: string[] }>("/api/jobs");
  return (
    <>
      <PageHead title="Jobs" />
      <Live loaded={loaded} what="jobs" part="service">
        {({ jobs, warnings }) => (
          <div class="stack">
            {warnings && <p class="stale">The list may be incomplete: {warnings.join("; ")}</p>}
            <DataTable
              label="Jobs"
              rows={jobs}
              rowKey={(job) => `${job.service} ${job.name}`}
              empty="No running service has recurring jobs."
              columns={[
                { title: "Job", cell: (job) => <a href={hashOf(["jobs", job.service, job.name])}>{job.name}</a> },
                { title: "Service", minor: true, cell: (job) => job.service },
                { title: "Schedule", minor: true, cell: (job) => `${job.schedule} (${job.zone})` },
                { title: "State", cell: (job) => <State name={stateOf(job)} /> },
                { title: "Last run", cell: (job) => (job.last ? <State name={job.last.state} /> : null) },
                { title: "Next run", minor: true, cell: (job) => <TimeMs ms={job.next_ms} /> },
              ]}
            />
          </div>
        )}
      </Live>
    </>
  );
}

function JobPage({ service, name }: { service: string; name: string }) {
  const path = apiPath("jobs", service, name);
  const [limit, setLimit] = useState(100);
  const loaded = useApi<{ job: Job; runs: Run[]; more: boolean }>(withParams(path, { limit }));
  const job = loaded.data?.job;
  const [notice, report] = useDone();
  const action = (verb: string, label: string, done: string, confirm?: string) => (
    <ActionButton
      key={verb}
      path={`${path}/${verb}`}
      label={label}
      subject={name}
      confirm={confirm}
      onDone={() => {
        report(done);
        loaded.reload();
      }}
    />
  );
  const actions = job && [
    action("run", "Run", "A run is requested.", "The job runs now, in addition to its schedule."),
    job.paused
      ? action("resume", "Resume", "The job continues at its next time.")
      : action("pause", "Pause", "The job is paused.", "Runs that fall into the pause are not made up for."),
  ];
  return (
    <>
      <PageHead title={`Job ${name}`} actions={actions}>
        {job && (
          <>
            <State name={stateOf(job)} /> · {job.schedule} ({job.zone}) in {service} · next run:{" "}
            <TimeMs ms={job.next_ms} />
          </>
        )}
      </PageHead>
      {notice}
      <Live loaded={loaded} what="the job" part="service">
        {({ runs, more }) => (
          <div class="stack">
            <Runs runs={runs} />
            {more && <MoreEntries limit={limit} onLimit={setLimit} />}
          </div>
        )}
      </Live>
    </>
  );
}

function Runs({ runs }: { runs: Run[] }) {
  const due = (run: Run) => (
    <>
      <TimeMs ms={run.scheduled_ms} />
      {run.manual && " (manual)"}
    </>
  );
  const took = ({ started_ms: from, ended_ms: to }: Run) => (from && to ? formatDuration((to - from) * 1000) : null);
  return (
    <DataTable
      label="Runs"
      rows={runs}
      rowKey={(run) => `${run.id} ${run.attempt} ${run.state}`}
      empty="The job has not run yet."
      columns={[
        { title: "Due", cell: due },
        { title: "State", cell: (run) => <State name={run.state} /> },
        { title: "Attempt", numeric: true, cell: (run) => (run.started_ms ? run.attempt : null) },
        { title: "Started", minor: true, cell: (run) => <TimeMs ms={run.started_ms} /> },
        { title: "Took", minor: true, numeric: true, cell: took },
        { title: "Instance", minor: true, cell: (run) => run.instance || null },
        { title: "Reason", minor: true, cell: (run) => run.reason || null },
        { title: "Trace", minor: true, cell: (run) => <TraceLink id={run.trace_id} /> },
      ]}
    />
  );
}
