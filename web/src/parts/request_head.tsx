// SPDX-License-Identifier: Apache-2.0
//
// How a request ended, and what it took: the cause of a failure, retries, compensations, and work in other traces.
import type { ComponentChildren } from "preact";
import { getAs } from "../api";
import { usePolled } from "../hooks";
import { hashOf } from "../model/address";
import { formatDuration } from "../model/format";
import { traceHash } from "../model/route";
import { kResultTones, outcomeText, requestName, statusWord, type NotableSpan, type RequestPage, type RequestSummary } from "../model/summary";
import { CopyButton, Status, Time } from "./small";

const kRelatedRefreshMs = 2000;
const kRelatedWatchMs = 600_000;

/** Related work is most likely soon after a request, and looking for it reads many files, so look less and less often. */
function relatedDelay(ageMs: number): number | null {
  return ageMs < kRelatedWatchMs ? Math.max(kRelatedRefreshMs, ageMs / 2) : null;
}

export function RequestHead({ request }: { request: RequestSummary }) {
  const related = usePolled(
    `${request.trace_id} ${request.order_id} ${request.saga_id}`,
    (signal) => getAs<RequestPage & { truncated: boolean }>(`/api/requests/${request.trace_id}/related`, signal),
    () => relatedDelay(Date.now() - Date.parse(request.started_at)),
  );
  const others = [...(related.data?.requests ?? [])].reverse();
  const { trace_id: id, cause, retries, compensations } = request;
  const spanLinks = (spans: NotableSpan[], name: (span: NotableSpan) => string) =>
    spans.map((span) => (
      <a key={span.span_id} href={traceHash(id, span.span_id)} title={span.error}>
        {name(span)}
      </a>
    ));
  return (
    <section class={`request-head result-${request.result}`} aria-label="Outcome">
      <p class="request-ending">
        <Status tone={kResultTones[request.result]}>{outcomeText(request)}</Status>
        {statusWord(request) !== "" && (
          <span class="muted">
            status {statusWord(request)} after {formatDuration(request.response_time_us)}
          </span>
        )}
        {request.path !== undefined && request.path !== request.route && <span class="mono muted">{request.path}</span>}
      </p>
      <dl>
        {cause !== undefined && <Row name="Cause">{spanLinks([cause], (span) => `${span.service}: ${span.name}`)}</Row>}
        {request.order_id !== undefined && (
          <Row name="Order">
            <span class="mono">{request.order_id}</span>
            <CopyButton value={request.order_id} what="order ID" />
          </Row>
        )}
        {request.saga_id !== undefined && (
          <Row name="Saga">
            <a href={hashOf(["search"], { q: request.saga_id })}>{request.saga_id}</a>
          </Row>
        )}
        {retries.length > 0 && (
          <Row name={`Retries (${request.retry_count})`}>{spanLinks(retries, (span) => span.name)}</Row>
        )}
        {compensations.length > 0 && (
          <Row name="Compensations">{spanLinks(compensations, (span) => span.name.replace(/^.*\/| compensate$/g, ""))}</Row>
        )}
        {others.length > 0 && (
          <Row name="Related traces">
            <RequestLinks requests={others} />
            {related.data?.truncated && <span class="muted">There may be more.</span>}
          </Row>
        )}
        {related.error !== null && <Row name="Related traces">unknown: {related.error.message}</Row>}
      </dl>
    </section>
  );
}

export function RequestLinks({ requests }: { requests: RequestSummary[] }) {
  return (
    <ul class="request-links">
      {requests.map((request) => (
        <li key={request.trace_id}>
          <Time at={request.started_at} /> <a href={traceHash(request.trace_id)}>{requestName(request)}</a>{" "}
          <Status tone={kResultTones[request.result]}>{outcomeText(request)}</Status>
        </li>
      ))}
    </ul>
  );
}

function Row({ name, children }: { name: string; children: ComponentChildren }) {
  return (
    <>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </>
  );
}
