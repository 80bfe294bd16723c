// SPDX-License-Identifier: Apache-2.0
//
// #/sagas/{service}/{id}: one saga with its steps, history and data.
import { useEffect, useState } from "preact/hooks";
import { fetchTrace } from "../api";
import { useApi, usePolled } from "../hooks";
import { traceHash } from "../model/route";
import { hasEnded, historyOf, type Saga, type SagaDetails, type Step } from "../model/sagas";
import { ActionButton } from "../parts/action";
import { DataTable } from "../parts/data_table";
import { apiPath, Count, TimeMs, TraceLink, useDone } from "../parts/entries";
import { Card, Live, PageHead } from "../parts/live";
import { Moment, Status, type Tone } from "../parts/small";

const kTones: Record<string, Tone> = {
  completed: "good",
  done: "good",
  stuck: "bad",
  failed: "bad",
  refused: "bad",
  compensation_failed: "bad",
  cancelled: "quiet",
  compensated: "quiet",
  idle: "quiet",
};

function State({ name }: { name: string }) {
  return <Status tone={kTones[name] ?? "warn"}>{name === "idle" ? "not started" : name.replaceAll("_", " ")}</Status>;
}

export function SagaState({ saga }: { saga: Saga }) {
  return <State name={saga.state} />;
}

export function SagaPage({ service, id }: { service: string; id: string }) {
  const loaded = useApi<{ sagas: [SagaDetails] }>(apiPath("sagas", service, id));
  const shown = loaded.data?.sagas[0];
  const [notice, report] = useDone();
  const done = (text: string) => {
    report(text);
    loaded.reload();
  };
  return (
    <>
      <PageHead title={`Saga ${id}`} actions={shown && <Remedies saga={shown} onDone={done} />}>
        {shown && (
          <>
            <SagaState saga={shown} /> · {shown.saga} v{shown.version} in {service}
          </>
        )}
      </PageHead>
      {notice}
      <Live loaded={loaded} what="the saga" part="service">
        {({ sagas: [saga] }) => (
          <div class="stack">
            {saga.reason !== "" && <p class={saga.state === "stuck" ? "failure" : "stale"}>{saga.reason}</p>}
            {!saga.known && <p class="stale">No running instance of {service} has this version of the saga.</p>}
            <Card title="Steps">
              <Steps steps={saga.steps} />
            </Card>
            <Card title="History">
              <History saga={saga} />
            </Card>
            <Card title="Data">
              <pre class="text" tabIndex={0}>
                {JSON.stringify(saga.data, null, 2)}
              </pre>
            </Card>
          </div>
        )}
      </Live>
    </>
  );
}

function Remedies({ saga, onDone }: { saga: SagaDetails; onDone: (text: string) => void }) {
  const [reason, setReason] = useState("");
  const body = { service: saga.service, ids: [saga.id] };
  const waits = saga.state === "stuck" || saga.steps.some((step) => step.state.endsWith("retrying"));
  const consequences = (
    <div class="form-fields">
      <p>The steps that may have taken effect are undone, and the saga ends as cancelled.</p>
      <label>
        Reason
        <input value={reason} onInput={(event) => setReason(event.currentTarget.value)} />
      </label>
    </div>
  );
  return (
    <>
      <TraceLink id={saga.trace_id} />
      {waits && (
        <ActionButton
          path="/api/sagas/retry"
          body={body}
          label="Retry"
          subject={saga.id}
          onDone={() => onDone("The saga tries its step again.")}
        />
      )}
      {!hasEnded(saga) && saga.state !== "compensating" && (
        <ActionButton
          path="/api/sagas/compensate"
          body={{ ...body, reason }}
          label="Compensate"
          subject={saga.id}
          confirm={consequences}
          danger
          onDone={() => onDone("The saga undoes its steps.")}
        />
      )}
    </>
  );
}

function Steps({ steps }: { steps: Step[] }) {
  return (
    <DataTable
      label="Steps"
      rows={steps}
      rowKey={(step) => step.name}
      empty="No steps."
      columns={[
        { title: "Step", cell: (step) => step.name },
        { title: "State", cell: (step) => <State name={step.state} /> },
        { title: "Attempts", numeric: true, cell: (step) => <Count value={step.attempts} /> },
        { title: "Last error", minor: true, cell: (step) => step.error || null },
        { title: "Due", minor: true, cell: (step) => (step.due_ms ? <TimeMs ms={step.due_ms} /> : null) },
      ]}
    />
  );
}

// Spans reach the collector a few seconds after they end.
const kSpanDelayMs = 30_000;

function History({ saga }: { saga: SagaDetails }) {
  const id = saga.trace_id;
  const trace = usePolled(id, async (signal) => (id === "" ? null : fetchTrace(id, signal)), () => null);
  const recent = Date.now() - saga.changed_ms < kSpanDelayMs;
  // Every poll of the saga yields a new object.
  useEffect(() => (recent ? trace.reload() : undefined), [saga]);
  return (
    <ol class="saga-history">
      {historyOf(saga, trace.data).map((entry) => (
        <li key={entry.span ?? entry.text}>
          <Moment milliseconds={entry.ms} now={Date.now()} />
          <span>
            {entry.span === undefined ? entry.text : <a href={traceHash(id, entry.span)}>{entry.text}</a>}
            {entry.error !== "" && ": "}
            <span class="entry-error">{entry.error}</span>
          </span>
        </li>
      ))}
    </ol>
  );
}
