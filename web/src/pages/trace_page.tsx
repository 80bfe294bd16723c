// SPDX-License-Identifier: Apache-2.0
import { useEffect, useMemo, useState } from "preact/hooks";
import { fetchTrace, getAs, type ApiError } from "../api";
import { useApi, usePolled, useTitle } from "../hooks";
import type { JaegerTrace } from "../model/jaeger";
import { kAllLogs, logsHash } from "../model/logs";
import type { Polled } from "../model/poller";
import { eventsHash, traceHash, traceLogsHash, type TraceView } from "../model/route";
import { kSettleMs, settleDelay } from "../model/settle";
import type { RequestPage, RequestSummary } from "../model/summary";
import { buildTrace } from "../model/trace";
import { LineageView } from "../parts/lineage_view";
import { LogView } from "../parts/log_view";
import { Failed, Loading, Notice } from "../parts/notice";
import { RequestLinks } from "../parts/request_head";
import { TraceHead } from "../parts/trace_head";
import { WaterfallView } from "../parts/waterfall_view";

type Source = JaegerTrace & { request: RequestSummary | null };

const kUnderwayRefreshMs = 5000;

/** A saga that has accepted a request adds to its trace until it ends, however long it has to wait. */
function isUnderway(request: RequestSummary | null | undefined): boolean {
  return request?.saga_id !== undefined && request.outcome === "accepted";
}

/** When to read the trace again: `openedAt` and now in milliseconds since the epoch; null for not again. */
export function refreshDelay(state: Polled<JaegerTrace, ApiError>, openedAt: number, now: number): number | null {
  const ended = (state.data?.spans ?? []).reduce((last, span) => Math.max(last, span.startTime + span.duration), 0) / 1000;
  return settleDelay(state.error, ended, openedAt, now);
}

export function TracePage({ id, view }: { id: string; view: TraceView }) {
  const [openedAt, setOpenedAt] = useState(Date.now);
  const [correctSkew, setCorrectSkew] = useState(true);
  const loaded = usePolled(
    `${id} ${openedAt}`,
    (signal) => fetchWithSummary(id, signal),
    (state) => refreshDelay(state, openedAt, Date.now()) ?? (isUnderway(state.data?.request) ? kUnderwayRefreshMs : null),
  );
  const visits = useLinkVisits();
  const source = useKeptSource(loaded.data);
  const trace = useMemo(() => (source === null ? null : buildTrace(source, { correctSkew })), [source, correctSkew]);
  useTitle(trace?.root == null ? `Trace ${id.slice(0, 8)}` : `${trace.root.service} ${trace.root.operation}`);
  if (trace !== null) {
    return (
      <>
        <TraceHead
          trace={trace}
          request={source?.request ?? null}
          correctSkew={correctSkew}
          onCorrectSkew={setCorrectSkew}
          onRefresh={() => setOpenedAt(Date.now())}
        />
        <Views id={id} view={view} />
        {view.name === "waterfall" && <WaterfallView key={visits} trace={trace} opened={view.span} />}
        {view.name === "events" && <LineageView id={id} openedAt={openedAt} opened={view.event} />}
        {view.name === "logs" && <TraceLogs id={id} span={view.span} />}
      </>
    );
  }
  return <Absent id={id} error={loaded.error} openedAt={openedAt} retry={() => setOpenedAt(Date.now())} />;
}

/** Counts the links followed within the page. The waterfall starts over for each, with the span that the link names. */
function useLinkVisits(): number {
  const [visits, setVisits] = useState(0);
  useEffect(() => {
    const count = () => setVisits((before) => before + 1);
    addEventListener("hashchange", count);
    return () => removeEventListener("hashchange", count);
  }, []);
  return visits;
}

/** Both at once, so that the head does not push the waterfall down later. A trace is worth showing without a summary. */
async function fetchWithSummary(id: string, signal: AbortSignal): Promise<Source> {
  const trace = await fetchTrace(id, signal);
  return { ...trace, request: await getAs<RequestSummary>(`/api/requests/${id}`, signal).catch(() => null) };
}

function TraceLogs({ id, span }: { id: string; span: string }) {
  return (
    <>
      <p class="toolbar other-filters">
        {span !== "" && (
          <a class="filter" href={traceLogsHash(id)} aria-label="Show the lines of all spans">
            span {span} ×
          </a>
        )}
        <a href={logsHash({ trace: id, span })}>Filter on the Logs page</a>
      </p>
      <LogView key={span} query={{ ...kAllLogs, trace: id, span }} services={[]} />
    </>
  );
}

/** The ways to look at the trace. */
function Views({ id, view }: { id: string; view: TraceView }) {
  const views: [TraceView["name"], string, string][] = [
    ["waterfall", "Waterfall", traceHash(id)],
    ["events", "Events", eventsHash(id)],
    ["logs", "Logs", traceLogsHash(id)],
  ];
  return (
    <nav class="views" aria-label="Trace views">
      {views.map(([name, label, hash]) => (
        <a key={name} href={hash} aria-current={view.name === name ? "page" : undefined}>
          {label}
        </a>
      ))}
    </nav>
  );
}

/** The last answer, and the same object as long as nothing new came, so that an unchanged trace is not built again. */
function useKeptSource(data: Source | null): Source | null {
  const [kept, setKept] = useState<Source | null>(null);
  useEffect(() => {
    if (data !== null && (kept === null || !sameTrace(kept, data))) setKept(data);
  }, [data]);
  return kept ?? data;
}

// Spans are stored once, when they end: the same number of them is the same trace.
function sameTrace(a: Source, b: Source): boolean {
  return a.traceID === b.traceID && a.spans.length === b.spans.length && a.request?.spans === b.request?.spans;
}

interface AbsentProps {
  id: string;
  error: ApiError | null;
  openedAt: number;
  retry: () => void;
}

function Absent({ id, error, openedAt, retry }: AbsentProps) {
  if (error === null) return <Loading what="trace" />;
  if (error.failure !== "not_found") return <Failed error={error} part="trace store" retry={retry} />;
  return <Unknown id={id} waiting={Date.now() - openedAt < kSettleMs} retry={retry} />;
}

/** The IDs of orders and events look like those of traces. */
function Unknown({ id, waiting, retry }: { id: string; waiting: boolean; retry: () => void }) {
  const named = useApi<RequestPage>(`/api/requests?internal=true&id=${id}`, null).data?.requests ?? [];
  if (named.length > 0) {
    return (
      <Notice title={named[0]?.order_id === id ? "This is an order ID" : "This is not a trace ID"} level="h1">
        <p class="mono">{id}</p>
        <p>It appears in these traces:</p>
        <RequestLinks requests={named} />
      </Notice>
    );
  }
  if (waiting) {
    return (
      <Notice title="Waiting for spans" level="h1">
        <p class="mono">{id}</p>
        <p>No spans have arrived yet. Services export them within a few seconds; this page checks every second.</p>
        <p>
          A trace that was not sampled may still have <a href={logsHash({ trace: id })}>log lines</a>.
        </p>
      </Notice>
    );
  }
  return (
    <Notice title="Trace not found" level="h1">
      <p class="mono">{id}</p>
      <p>
        The ID is incomplete, the trace was not sampled, or the trace is old and was evicted to keep the store within
        its quota. Check the ID against the <code>x-trace-id</code> response header.
      </p>
      <p class="choices">
        <button type="button" onClick={retry}>
          Check again
        </button>
        <a href="#/traces">Search traces</a>
        <a href={logsHash({ trace: id })}>Show its log lines</a>
      </p>
    </Notice>
  );
}
