// SPDX-License-Identifier: Apache-2.0
//
// #/compare/{id}/{id} shows two traces side by side. With one ID, it offers traces of the same request.
import { useMemo, useState } from "preact/hooks";
import { fetchTrace } from "../api";
import { useApi, usePolled } from "../hooks";
import { hashOf, withParams, type Address } from "../model/address";
import { formatDuration, plural } from "../model/format";
import { traceHash, traceIdOf } from "../model/route";
import { outcomeText, requestName, type RequestPage, type RequestSummary } from "../model/summary";
import { rangeParams } from "../model/time_range";
import { buildTrace, type Span, type Trace } from "../model/trace";
import { differingTags, ownChange, pairSpans, type SpanPair } from "../model/trace_pairs";
import { DataTable } from "../parts/data_table";
import { Card, Live, PageHead } from "../parts/live";
import { UnknownPage } from "../parts/notice";
import { RangePicker, useRange } from "../parts/range_picker";
import { Time } from "../parts/small";
import "../style/compare.css";

const kDefaultRange = "24h";
const kOfferedTraces = 100;
const kMaxIndent = 12;

export function ComparePage({ address }: { address: Address }) {
  const [left, right] = address.path.map(traceIdOf);
  if (!left || right === null) return <UnknownPage address={address} />;
  return right === undefined ? <Chooser id={left} /> : <Comparison ids={[left, right]} />;
}

function Chooser({ id }: { id: string }) {
  const loaded = useApi<RequestSummary>(`/api/requests/${id}`, null);
  const [typed, setTyped] = useState("");
  const submit = (event: Event) => {
    event.preventDefault();
    if (traceIdOf(typed) !== null) location.hash = hashOf(["compare", traceIdOf(typed)!, id]);
  };
  return (
    <>
      <PageHead title="Compare traces" actions={<RangePicker fallback={kDefaultRange} />}>
        Choose what to compare {loaded.data && `this ${requestName(loaded.data)} of ${formatDuration(loaded.data.duration_us)}`} with
      </PageHead>
      <form class="toolbar" onSubmit={submit}>
        <input type="search" aria-label="The other trace's ID" placeholder="Trace ID" value={typed} onInput={(event) => setTyped(event.currentTarget.value)} />
        <button type="submit" disabled={traceIdOf(typed) === null}>
          Compare
        </button>
      </form>
      <Live loaded={loaded} what="the trace" part="trace store">
        {(request) => <Candidates request={request} />}
      </Live>
    </>
  );
}

function Candidates({ request: { trace_id: id, service, operation, internal } }: { request: RequestSummary }) {
  const params = { service, operation, internal: String(internal), limit: kOfferedTraces, ...rangeParams(useRange(kDefaultRange)) };
  return (
    <Live loaded={useApi<RequestPage>(withParams("/api/requests", params), null)} what="traces" part="trace store">
      {({ requests }) => (
        <DataTable
          label="Traces of the same operation"
          rows={requests.filter(({ trace_id }) => trace_id !== id)}
          rowKey={({ trace_id }) => trace_id}
          empty="No other trace of this operation in this time range."
          columns={[
            { title: "Request", cell: (one) => <a href={hashOf(["compare", one.trace_id, id])}>{requestName(one)}</a> },
            { title: "Duration", numeric: true, cell: ({ duration_us }) => formatDuration(duration_us) },
            { title: "Time", minor: true, cell: ({ started_at }) => <Time at={started_at} /> },
            { title: "Spans", numeric: true, minor: true, cell: ({ spans }) => spans },
            { title: "Outcome", minor: true, cell: (one) => outcomeText(one) || one.result },
          ]}
        />
      )}
    </Live>
  );
}

function Comparison({ ids }: { ids: [string, string] }) {
  const load = (signal: AbortSignal) => Promise.all(ids.map(async (id) => buildTrace(await fetchTrace(id, signal))));
  const loaded = usePolled(ids.join(), load, () => null);
  return (
    <>
      <PageHead title="Compare traces" actions={<a href={hashOf(["compare", ids[1], ids[0]])}>Swap A and B</a>} />
      <Live loaded={loaded} what="the traces" part="trace store">
        {([left, right]) => <Pairs left={left!} right={right!} />}
      </Live>
    </>
  );
}

function signed(microseconds: number): string {
  return `${microseconds < 0 ? "−" : "+"}${formatDuration(Math.abs(microseconds))}`;
}

function Pairs({ left, right }: { left: Trace; right: Trace }) {
  const pairs = useMemo(() => pairSpans(left, right).map((pair, index) => ({ ...pair, index })), [left, right]);
  const longest = Math.max(1, left.duration, right.duration);
  const largest = pairs.reduce((most, pair) => (Math.abs(ownChange(pair)) > Math.abs(ownChange(most)) ? pair : most));
  const culprit = (largest.left ?? largest.right)!;
  const side = (name: string, trace: Trace) => (
    <Card title={name} actions={<a href={traceHash(trace.id)}>Open trace {name}</a>}>
      <strong>{formatDuration(trace.duration)}</strong> · {trace.root?.operation} · {plural(trace.spans.length, "span")}
      {trace.errors > 0 && `, ${trace.errors} failed`} · <Time at={new Date(trace.startTime / 1000).toISOString()} />
    </Card>
  );
  const change = (pair: SpanPair) => (pair.left === null ? "only in B" : pair.right === null ? "only in A" : signed(pair.right.duration - pair.left.duration));
  return (
    <div class="stack compare">
      <div class="charts">
        {side("A", left)}
        {side("B", right)}
      </div>
      <p class="compare-verdict">
        B differs by <strong>{signed(right.duration - left.duration)}</strong>. The largest difference, {signed(ownChange(largest))}, is in the own time of{" "}
        <strong>
          {culprit.service} {culprit.operation}
        </strong>
        .
      </p>
      <DataTable
        label="Spans of both traces"
        rows={pairs}
        rowKey={({ index }) => String(index)}
        empty=""
        columns={[
          { title: "Span", cell: (pair) => <SpanName pair={pair} /> },
          { title: "A", minor: true, cell: (pair) => pair.left && <Bar trace={left} span={pair.left} longest={longest} /> },
          { title: "B", minor: true, cell: (pair) => pair.right && <Bar trace={right} span={pair.right} longest={longest} /> },
          { title: "Difference", numeric: true, cell: (pair) => (pair === largest ? <strong>{change(pair)}</strong> : change(pair)) },
        ]}
      />
    </div>
  );
}

function SpanName({ pair }: { pair: SpanPair }) {
  const { service, operation } = (pair.left ?? pair.right)!;
  const tags = differingTags(pair);
  return (
    <details style={{ "--depth": Math.min(pair.depth, kMaxIndent) }}>
      <summary>
        <span class="muted">{service}</span> {operation}
      </summary>
      {tags.length === 0 && <p class="chart-note">The attributes are the same.</p>}
      {tags.map(([name, a, b]) => (
        <p key={name} class="chart-note">
          {name}: <code>{a}</code> → <code>{b}</code>
        </p>
      ))}
    </details>
  );
}

/** Both sides have the same scale. */
function Bar({ trace, span, longest }: { trace: Trace; span: Span; longest: number }) {
  return (
    <a class={`compare-bar ${span.error ? "compare-failed" : ""}`} href={traceHash(trace.id, span.id)}>
      <span>
        <span style={{ marginLeft: `${(100 * span.start) / longest}%`, width: `${(100 * span.duration) / longest}%` }} />
      </span>
      {formatDuration(span.duration)}
      {span.error && <span class="visually-hidden">, failed</span>}
    </a>
  );
}
