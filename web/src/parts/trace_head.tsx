// SPDX-License-Identifier: Apache-2.0
//
// What is known about a trace as a whole: its name and figures, where its time went, and what to keep in mind when
// reading the waterfall.
import { colorVariable } from "../model/color";
import { formatClock, formatDay, formatDuration, plural } from "../model/format";
import { requestName, type RequestSummary } from "../model/summary";
import type { ServiceShare, Trace } from "../model/trace";
import { serviceColors } from "./colors";
import { ErrorMark } from "./icons";
import { RequestHead } from "./request_head";
import { CopyButton, ServiceDot } from "./small";

interface TraceHeadProps {
  trace: Trace;
  /** Null if the trace store gave none. */
  request: RequestSummary | null;
  correctSkew: boolean;
  onCorrectSkew: (correct: boolean) => void;
  onRefresh: () => void;
}

export function TraceHead({ trace, request, correctSkew, onCorrectSkew, onRefresh }: TraceHeadProps) {
  // Spans also fail when they carry a refusal, or before a retry. The outcome then says all that matters.
  const explained = request !== null && request.result !== "failed";
  return (
    <>
      <div class="page-head trace-head">
        <h1>
          <span class="service">{trace.root?.service}</span>{" "}
          <span class="operation">{request === null ? trace.root?.operation : requestName(request)}</span>
        </h1>
        <p class="trace-id">
          <span class="mono">{trace.id}</span>
          <CopyButton value={trace.id} what="trace ID" />
          <a href={`#/compare/${trace.id}`}>Compare</a>
          <a href={`/api/traces/${trace.id}`}>JSON</a>
          <button type="button" class="quiet" onClick={onRefresh}>
            Refresh
          </button>
        </p>
      </div>
      {request !== null && <RequestHead request={request} />}
      <Figures trace={trace} explained={explained} />
      <Shares trace={trace} explained={explained} />
      <Remarks trace={trace} correctSkew={correctSkew} onCorrectSkew={onCorrectSkew} />
    </>
  );
}

function Figures({ trace, explained }: { trace: Trace; explained: boolean }) {
  const startedMs = trace.startTime / 1000;
  const figures: [string, string][] = [
    ["Started", `${formatDay(startedMs)} ${formatClock(startedMs)}`],
    ["Duration", formatDuration(trace.duration)],
    ["Spans", trace.spans.length.toLocaleString("en")],
    ["Services", String(trace.services.length)],
    ["Depth", String(trace.depth)],
  ];
  return (
    <dl class="figures">
      {figures.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
      {trace.errors > 0 && !explained && (
        <div class="bad">
          <dt>Failed spans</dt>
          <dd>
            <ErrorMark />
            {trace.errors}
          </dd>
        </div>
      )}
    </dl>
  );
}

function percent(part: number, whole: number): string {
  if (whole <= 0) return "0 %";
  const value = (100 * part) / whole;
  return value > 0 && value < 1 ? "< 1 %" : `${Math.round(value)} %`;
}

/** Where the time went: each service's part of all self time. */
function Shares({ trace, explained }: { trace: Trace; explained: boolean }) {
  const colors = serviceColors.assign(trace.services.map(({ service }) => service));
  const total = trace.services.reduce((sum, share) => sum + share.selfTime, 0);
  const describe = ({ service, selfTime, spans }: ServiceShare) =>
    `${service}: ${formatDuration(selfTime)} self time in ${plural(spans, "span")}`;
  return (
    <section class="shares" aria-label="Time by service">
      <div class="shares-bar" aria-hidden="true">
        {trace.services.map((share) => (
          <span
            key={share.service}
            title={describe(share)}
            style={{ flexGrow: total > 0 ? share.selfTime / total : 1, "--service": colorVariable(colors.get(share.service)) }}
          />
        ))}
      </div>
      <ul>
        {trace.services.map((share) => (
          <li key={share.service} title={describe(share)}>
            <ServiceDot color={colors.get(share.service)} />
            <span class="service">{share.service}</span>
            <span class="muted">
              {percent(share.selfTime, total)} · {plural(share.spans, "span")}
            </span>
            {share.errors > 0 && !explained && (
              <span class="errors">
                <ErrorMark />
                {share.errors}
                <span class="visually-hidden"> with errors</span>
              </span>
            )}
          </li>
        ))}
      </ul>
    </section>
  );
}

interface RemarksProps {
  trace: Trace;
  correctSkew: boolean;
  onCorrectSkew: (correct: boolean) => void;
}

function Remarks({ trace, correctSkew, onCorrectSkew }: RemarksProps) {
  return (
    <div class="remarks">
      {trace.orphans > 0 && (
        <p>
          {plural(trace.orphans, "span")} {trace.orphans === 1 ? "references a parent" : "reference parents"} that{" "}
          {trace.orphans === 1 ? "is" : "are"} missing (not received yet, not sampled, or still running) and{" "}
          {trace.orphans === 1 ? "is shown" : "are shown"} at the top level.
        </p>
      )}
      {trace.shifts.length > 0 && (
        <p>
          Clock skew detected: spans from {trace.shifts.map(({ service, shift }) => `${service} (by ${formatDuration(shift)})`).join(", ")}{" "}
          started before their callers and have been shifted later.{" "}
          <button type="button" class="quiet" onClick={() => onCorrectSkew(false)}>
            Show as recorded
          </button>
        </p>
      )}
      {!correctSkew && (
        <p>
          Times are shown as recorded, without clock skew adjustment.{" "}
          <button type="button" class="quiet" onClick={() => onCorrectSkew(true)}>
            Adjust for clock skew
          </button>
        </p>
      )}
      {trace.warnings.map((warning) => (
        <p key={warning}>{warning}</p>
      ))}
    </div>
  );
}
