// SPDX-License-Identifier: Apache-2.0
//
// The releases of a service: the progress of the latest one, the versions that are kept, and the way back.
import { useApi } from "../hooks";
import { formatDuration, formatNumber } from "../model/format";
import { servicePath } from "../model/project";
import { ActionButton } from "./action";
import { DataTable, type Column } from "./data_table";
import { Card } from "./live";
import { Status, Time, type Tone } from "./small";

interface Release {
  number: number;
  state: "on_trial" | "current" | "replaced" | "rolled_back";
  sha256: string;
  source: string;
  time: string;
  actor: string;
  reason: string;
  variables?: string[];
}

interface Figures {
  count: number;
  errors: number;
  p50_ms: number;
  p95_ms: number;
}

interface Rollout {
  from: number;
  to: number;
  phase: "migrating" | "starting" | "shifting" | "rolling_back" | "promoted" | "rolled_back";
  percent: number;
  old_version: Figures;
  new_version: Figures;
  last_lines: string[];
  notes: { time: string; text: string }[];
  awaits_promotion?: boolean;
  unverified?: string;
  rollback_failure?: string;
}

const kRefreshMs = 1000;
const kTones: Record<Release["state"], Tone> = { on_trial: "warn", current: "good", replaced: "quiet", rolled_back: "bad" };

export function ReleaseList({ service }: { service: string }) {
  const loaded = useApi<{ releases: Release[]; rollout?: Rollout }>(servicePath(service, "releases"), kRefreshMs);
  const { releases = [], rollout } = loaded.data ?? {};
  if (rollout === undefined) return null;
  const isUnderWay = rollout.phase !== "promoted" && rollout.phase !== "rolled_back";
  const back = (label: string, subject: string, confirm: string, to?: number) => (
    <ActionButton
      path={servicePath(service, "rollback")}
      body={{ to }}
      label={label}
      subject={subject}
      confirm={confirm}
      onDone={loaded.reload}
    />
  );
  const action: Column<Release> = {
    title: "Action",
    cell: ({ number, state }) => {
      if (isUnderWay && number === rollout.to)
        return back("Roll back", `release ${number}`, `${service} returns to release ${rollout.from}.`);
      if (isUnderWay || state === "current") return null;
      return back("Switch to", `release ${number}`, "It takes over at once. Migrations are not undone.", number);
    },
  };
  const promote = rollout.awaits_promotion && (
    <ActionButton
      path={servicePath(service, "promote")}
      body={{}}
      label="Promote"
      subject={`release ${rollout.to}`}
      confirm={`It gets all requests and takes the place of release ${rollout.from}.`}
      onDone={loaded.reload}
    />
  );
  return (
    <Card title="Releases" class="releases" actions={promote}>
      {rollout.awaits_promotion && <p>Release {rollout.to} waits for you to promote it or roll it back.</p>}
      {rollout.unverified !== undefined && (
        <p>
          <Status tone="warn">Release {rollout.to} is unverified</Status> because {rollout.unverified}.
        </p>
      )}
      {rollout.rollback_failure !== undefined && (
        <p class="failure" role="alert">
          The rollback has not helped: {rollout.rollback_failure}
        </p>
      )}
      <Progress rollout={rollout} isUnderWay={isUnderWay} />
      <DataTable
        label="Releases"
        columns={[...kColumns, action]}
        rows={releases}
        rowKey={({ number }) => String(number)}
        empty="None."
      />
    </Card>
  );
}

function figuresText({ count, errors, p50_ms, p95_ms }: Figures): string {
  if (count === 0) return "nothing handled";
  const times = `p50 ${formatDuration(p50_ms * 1000)}, p95 ${formatDuration(p95_ms * 1000)}`;
  return `${formatNumber(count)} handled, ${formatNumber(errors)} failed, ${times}`;
}

function Progress({ rollout, isUnderWay }: { rollout: Rollout; isUnderWay: boolean }) {
  const { from, to, phase, percent, notes, last_lines } = rollout;
  return (
    <details open={isUnderWay} class="exit">
      <summary>
        From release {from} to {to}: {phase.replace("_", " ")}
      </summary>
      <dl class="facts">
        {isUnderWay && <dt>Share of release {to}</dt>}
        {isUnderWay && (
          <dd>
            <progress max={100} value={percent} aria-label={`Share of release ${to}`} /> {percent} %
          </dd>
        )}
        <dt>Release {to}</dt>
        <dd>{figuresText(rollout.new_version)}</dd>
        <dt>Release {from}</dt>
        <dd>{figuresText(rollout.old_version)}</dd>
      </dl>
      {notes.map(({ time, text }) => (
        <div key={time + text}>
          <Time at={time} /> {text}
        </div>
      ))}
      {last_lines.length > 0 && (
        <pre class="text" tabIndex={0} role="group" aria-label={`Last lines of release ${to}`}>
          {last_lines.join("\n")}
        </pre>
      )}
    </details>
  );
}

const kColumns: Column<Release>[] = [
  { title: "Release", numeric: true, cell: ({ number }) => number },
  { title: "State", cell: ({ state }) => <Status tone={kTones[state]}>{state.replace("_", " ")}</Status> },
  { title: "Time", cell: ({ time }) => <Time at={time} /> },
  { title: "By", minor: true, cell: ({ actor }) => actor },
  { title: "Source", minor: true, cell: ({ source, sha256 }) => <code title={`SHA-256 ${sha256}`}>{source}</code> },
  { title: "Variables", minor: true, cell: ({ variables = [] }) => variables.join(", ") },
  { title: "Reason", minor: true, cell: ({ reason }) => reason },
];
