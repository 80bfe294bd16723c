// SPDX-License-Identifier: Apache-2.0
import { formatAgo, formatDuration, plural } from "../model/format";
import { traceHash } from "../model/route";
import { kResultTones, outcomeText, requestName, statusWord, type Order, type SortKey, type Summary } from "../model/summary";
import { Moment, ServiceDot, Status } from "./small";

interface TraceTableProps {
  summaries: Summary[];
  order: Order;
  onOrder: (order: Order) => void;
  colors: Map<string, number>;
  now: number;
}

interface Column {
  label: string;
  /** What a click on the head sorts by; null where it does not sort. */
  sortKey: SortKey | null;
  numeric?: boolean;
}

const kColumns: Column[] = [
  { label: "Time", sortKey: "startTime" },
  { label: "Request", sortKey: null },
  { label: "Status", sortKey: null },
  { label: "Outcome", sortKey: null },
  { label: "Duration", sortKey: "duration" },
  { label: "Spans", sortKey: "spans", numeric: true },
  { label: "Services", sortKey: null },
];

export function TraceTable({ summaries, order, onOrder, colors, now }: TraceTableProps) {
  const longest = summaries.reduce((most, summary) => Math.max(most, summary.duration), 0);
  return (
    <div class="table-frame">
      <table class="traces">
        <thead>
          <tr>
            {kColumns.map((column) => (
              <ColumnHead key={column.label} {...column} order={order} onOrder={onOrder} />
            ))}
          </tr>
        </thead>
        <tbody>
          {summaries.map((summary) => (
            <TraceRow key={summary.trace_id} summary={summary} longest={longest} colors={colors} now={now} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

interface ColumnHeadProps extends Column {
  order: Order;
  onOrder: (order: Order) => void;
}

function ColumnHead({ label, sortKey, numeric = false, order, onOrder }: ColumnHeadProps) {
  const className = numeric ? "numeric" : undefined;
  if (sortKey === null) {
    return (
      <th scope="col" class={className}>
        {label}
      </th>
    );
  }
  const sorted = order.key === sortKey;
  return (
    <th scope="col" class={className} aria-sort={sorted ? (order.descending ? "descending" : "ascending") : "none"}>
      <button
        type="button"
        class="quiet sort"
        onClick={() => onOrder({ key: sortKey, descending: sorted ? !order.descending : true })}
      >
        {label}
        <span class="arrow" aria-hidden="true">
          {sorted ? (order.descending ? "↓" : "↑") : ""}
        </span>
      </button>
    </th>
  );
}

const kServicesShown = 3;

interface TraceRowProps {
  summary: Summary;
  longest: number;
  colors: Map<string, number>;
  now: number;
}

function TraceRow({ summary, longest, colors, now }: TraceRowProps) {
  const share = longest > 0 ? summary.duration / longest : 0;
  const startedMs = summary.startTime / 1000;
  const others = summary.services.length - kServicesShown;
  return (
    <tr class={`result-${summary.result}`}>
      <td class="when">
        <Moment milliseconds={startedMs} now={now} />{" "}
        <span class="ago">{formatAgo(now - startedMs)}</span>
      </td>
      <td class="root">
        <a href={traceHash(summary.trace_id)} title={summary.path}>
          <ServiceDot color={colors.get(summary.service)} />
          <span class="service">{summary.service}</span> <span class="operation">{requestName(summary)}</span>
        </a>
        {summary.internal && <span class="tag">internal</span>}
        {summary.incomplete && (
          <span class="tag" title="Some parent spans have not been received">
            incomplete
          </span>
        )}
      </td>
      <td class="code">{statusWord(summary)}</td>
      <td class="ending">
        <Status tone={kResultTones[summary.result]}>{outcomeText(summary)}</Status>
        {summary.retry_count > 0 && (
          <span class="tag">{summary.retry_count === 1 ? "1 retry" : `${summary.retry_count} retries`}</span>
        )}
        {summary.compensations.length > 0 && <span class="tag">{plural(summary.compensations.length, "compensation")}</span>}
      </td>
      <td class="length">
        <span class="track" aria-hidden="true">
          <span class="share" style={{ width: `${(share * 100).toFixed(2)}%` }} />
        </span>
        <span class="value">{formatDuration(summary.duration)}</span>
      </td>
      <td class="numeric">{summary.spans.toLocaleString("en")}</td>
      <td class="chips">
        {summary.services.slice(0, kServicesShown).map(({ service, spans }) => (
          <span class="chip" key={service} title={plural(spans, "span")}>
            <ServiceDot color={colors.get(service)} />
            {service}
          </span>
        ))}
        {others > 0 && <span class="chip more">{others} more</span>}
      </td>
    </tr>
  );
}
