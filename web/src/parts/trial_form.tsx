// SPDX-License-Identifier: Apache-2.0
//
// Tries one operation: the form, the same call as a command line, and the response with a link to its trace.
import { useState } from "preact/hooks";
import { postJson } from "../api";
import { formatDuration } from "../model/format";
import { sampleBody, type Operation } from "../model/openapi";
import { traceHash, traceLogsHash } from "../model/route";
import { callOf, commandOf, hasBody, indented, type TrialForm, type TrialResponse } from "../model/trial_call";
import { Choice } from "./fields";
import { CopyButton, Status } from "./small";

const kMethods = ["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"];

/** The response of /api/catalog/{target}. */
export interface Description {
  url: string;
  instance: string;
  source?: "openapi" | "reflection";
  document?: unknown;
  problem?: string;
}

interface TrialProps {
  target: string;
  description: Description;
  operation: Operation;
}

/** What was typed for each operation, so that a look at the trace does not lose it. Never stored: it may hold a token. */
const drafts = new Map<string, TrialForm>();

function firstForm({ description, operation }: TrialProps): TrialForm {
  const type = operation.body?.type ?? (["POST", "PUT", "PATCH"].includes(operation.method) ? "application/json" : "*/*");
  return {
    method: operation.method,
    path: operation.path,
    values: operation.parameters.map(({ example }) => example),
    headers: type.includes("*") ? "" : `Content-Type: ${type}`,
    body: sampleBody(description.document, operation),
  };
}

export function Trial(props: TrialProps) {
  const { target, description, operation } = props;
  const draftKey = `${target} ${operation.key}`;
  const [form, setForm] = useState(() => drafts.get(draftKey) ?? firstForm(props));
  const [state, setState] = useState<{ busy?: boolean; failure?: string; response?: TrialResponse }>({});
  const change = (changed: Partial<TrialForm>) => {
    drafts.set(draftKey, { ...form, ...changed });
    setForm({ ...form, ...changed });
  };
  const { call: typed, problem } = callOf(form, operation.parameters);
  const call = { ...typed, instance: description.instance, grpc: description.source === "reflection" };
  const command = commandOf(call, description.url);
  const send = (event: Event) => {
    event.preventDefault();
    if (state.busy) return;
    if (problem !== "") return setState({ failure: problem });
    setState({ busy: true });
    postJson<TrialResponse>(`/api/catalog/${encodeURIComponent(target)}/call`, call).then(
      (response) => setState({ response }),
      (error: Error) => setState({ failure: error.message }),
    );
  };
  return (
    <form class="trial" aria-label="Try the call" onSubmit={send}>
      <Inputs form={form} operation={operation} onChange={change} />
      <p class="actions">
        <button type="submit" class="primary" aria-busy={state.busy}>
          Send
        </button>
        <span class="muted">to {description.url}</span>
      </p>
      <div aria-live="polite">
        {state.failure !== undefined && <p class="failure">{state.failure}</p>}
        {state.response !== undefined && <Response response={state.response} />}
      </div>
      <div>
        <h3>
          As {call.grpc ? "grpcurl" : "curl"} <CopyButton value={command} what={call.grpc ? "as grpcurl" : "as curl"} />
        </h3>
        <pre class="text command">{command}</pre>
      </div>
    </form>
  );
}

function Inputs({ form, operation, onChange }: { form: TrialForm; operation: Operation; onChange: (changed: Partial<TrialForm>) => void }) {
  const setValue = (index: number, value: string) =>
    onChange({ values: operation.parameters.map((_, at) => (at === index ? value : (form.values[at] ?? ""))) });
  const area = (name: "headers" | "body", label: string, placeholder: string) => (
    <label class="field whole">
      <span>{label}</span>
      <textarea
        name={name}
        rows={Math.min(14, form[name].split("\n").length + 1)}
        value={form[name]}
        placeholder={placeholder}
        spellcheck={false}
        onInput={(event) => onChange({ [name]: event.currentTarget.value })}
      />
    </label>
  );
  return (
    <div class="trial-fields">
      <Choice label="Method" narrow value={form.method} options={kMethods} onChange={(method) => onChange({ method })} />
      <label class="field wide">
        <span>Path</span>
        <input name="path" class="mono" value={form.path} autocomplete="off" spellcheck={false} onInput={(event) => onChange({ path: event.currentTarget.value })} />
      </label>
      {operation.parameters.map(({ name, place, required, type, description }, index) => (
        <label key={index} class="field whole">
          <span>
            <strong>{name}</strong> in the {place}, {type}
            {required && ", required"}
            {description !== "" && `: ${description}`}
          </span>
          <input data-parameter={name} value={form.values[index] ?? ""} autocomplete="off" onInput={(event) => setValue(index, event.currentTarget.value)} />
        </label>
      ))}
      {area("headers", "Headers, one a line", "Authorization: Bearer …")}
      {hasBody(form.method) && area("body", "Body", operation.body === null ? "The service does not describe a body for this call." : "")}
    </div>
  );
}

function Response({ response }: { response: TrialResponse }) {
  const { status, trace_id: trace } = response;
  return (
    <div class="trial-response">
      <p class="toolbar">
        <Status tone={status < 400 ? "good" : status < 500 ? "warn" : "bad"}>
          <strong>{status}</strong>
        </Status>
        <span class="muted">in {formatDuration(response.duration_us)}</span>
        {trace !== undefined && <a href={traceHash(trace)}>Open its trace</a>}
        {trace !== undefined && <a href={traceLogsHash(trace)}>Log lines</a>}
      </p>
      {response.truncated !== undefined && <p class="stale">Incomplete: {response.truncated}.</p>}
      {response.base64 && <p class="muted">The body is not text, and is shown in Base64.</p>}
      {response.body !== "" && (
        <pre class="text response-body" tabIndex={0}>
          {indented(response.body)}
        </pre>
      )}
      <details>
        <summary>Response headers</summary>
        <pre class="text">{response.headers.map(({ name, value }) => `${name}: ${value}`).join("\n")}</pre>
      </details>
    </div>
  );
}
