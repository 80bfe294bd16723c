// SPDX-License-Identifier: Apache-2.0
//
// Log lines, each of which opens to show all its fields. The arrow keys, Home and End move between lines.
import { useMemo, useState } from "preact/hooks";
import { formatClock, formatDay } from "../model/format";
import { fieldText, keyedLines, logsHash, previewOf, type LogLine, type LogPage, type LogQuery } from "../model/logs";
import { traceHash } from "../model/route";
import { pairTerm, parseTerms, splitAtWords } from "../model/search_terms";
import { withRange } from "../model/time_range";
import { serviceColors } from "./colors";
import { CopyButton, ServiceDot } from "./small";

/** A closed line shows this much of its message, and as much of its fields. */
const kPreviewCharacters = 300;
const kContextMs = 5000;

interface LogListProps {
  pages: Pick<LogPage, "lines">[];
  query: LogQuery;
  /** The fields are LogQL's labels, by whose names the search box cannot filter. */
  asLabels?: boolean;
  onRead?: () => void;
}

export function LogList({ pages, query, asLabels = false, onRead }: LogListProps) {
  // The same elements, so that polling without news renders nothing.
  const rows = useMemo(() => {
    const lines = pages.flatMap((page) => page.lines);
    const colors = serviceColors.assign([...new Set(lines.map(({ service }) => service))]);
    const words = parseTerms(query.text).texts;
    return keyedLines(lines).map(([key, line]) => (
      <LogRow key={key} line={line} color={colors.get(line.service)} words={words} query={query} asLabels={asLabels} />
    ));
  }, [pages]);
  return (
    <ol class="log-lines" aria-label="Log lines" onFocusIn={onRead} onKeyDown={moveFocus}>
      {rows}
    </ol>
  );
}

function moveFocus(event: KeyboardEvent): void {
  const row = (event.target as HTMLElement).closest("li");
  const targets: Record<string, Element | null | undefined> = {
    ArrowDown: row?.nextElementSibling,
    ArrowUp: row?.previousElementSibling,
    Home: row?.parentElement?.firstElementChild,
    End: row?.parentElement?.lastElementChild,
  };
  const button = targets[event.key]?.querySelector("button");
  if (!button) return;
  event.preventDefault();
  button.focus();
}

function Marked({ text, words }: { text: string; words: string[] }) {
  const shown = text.length > kPreviewCharacters ? `${text.slice(0, kPreviewCharacters)}…` : text;
  return <>{splitAtWords(shown, words).map((part, index) => (index % 2 === 1 ? <mark key={index}>{part}</mark> : part))}</>;
}

function LogRow({ line, color, words, query, asLabels }: { line: LogLine; color?: number; words: string[]; query: LogQuery; asLabels: boolean }) {
  const [open, setOpen] = useState(false);
  const at = Date.parse(line.time);
  const fields = Object.entries(line.fields).filter(([key]) => key !== "otel.scope.name");
  return (
    <li class={`log-line level-${line.level}`}>
      <button type="button" class="log-summary" aria-expanded={open} onClick={() => setOpen(!open)}>
        <time dateTime={line.time}>
          {formatDay(at) === formatDay(Date.now()) ? "" : `${formatDay(at)} `}
          {formatClock(at)}
        </time>{" "}
        <span class="log-level">{line.level === "unknown" ? "" : line.level}</span>{" "}
        <span class="log-service">
          <ServiceDot color={color} /> {line.service}
        </span>{" "}
        <span class="log-text">
          <span class="log-message">
            <Marked text={previewOf(line.message)} words={words} />
          </span>{" "}
          <span class="muted">
            <Marked text={fields.map(([key, value]) => `${key}=${fieldText(value)}`).join(" ")} words={words} />
          </span>
        </span>
      </button>
      {line.trace_id !== undefined && (
        <a class="log-trace" href={traceHash(line.trace_id, line.span_id)} title={`Trace ${line.trace_id}`}>
          Trace
        </a>
      )}
      {open && <LogDetail line={line} query={query} asLabels={asLabels} />}
    </li>
  );
}

function LogDetail({ line, query, asLabels }: { line: LogLine; query: LogQuery; asLabels: boolean }) {
  const at = Date.parse(line.time);
  const around = { from: at - kContextMs, to: at + kContextMs };
  const fields = [...Object.entries(line.fields), ...Object.entries(line.resource)];
  return (
    <div class="log-detail">
      <pre class="text">{line.message}</pre>
      <table class="pairs">
        <tbody>
          <Pair name="instance" value={line.instance} link={logsHash({ ...query, instance: line.instance })} />
          <Pair name="trace" value={line.trace_id ?? ""} link={logsHash({ trace: line.trace_id ?? "" })} />
          {fields.map(([key, value], index) => {
            const term = asLabels ? null : pairTerm(key, fieldText(value));
            const link = term === null ? undefined : logsHash({ ...query, text: `${query.text} ${term}`.trim() });
            return <Pair key={index} name={key} value={fieldText(value)} link={link} />;
          })}
        </tbody>
      </table>
      <p class="log-actions">
        <a href={withRange(logsHash({ service: line.service }), around)}>Lines around this one</a>
        {query.service === "" && <a href={logsHash({ ...query, service: line.service })}>Only {line.service}</a>}
        {query.service === "" && <a href={logsHash({ ...query, hide: [...query.hide, line.service] })}>Hide {line.service}</a>}
        <CopyButton value={JSON.stringify(line)} what="the line as JSON" />
      </p>
    </div>
  );
}

function Pair({ name, value, link }: { name: string; value: string; link: string | undefined }) {
  if (value === "") return null;
  return (
    <tr>
      <th scope="row">{name}</th>
      <td class="mono">
        {link === undefined ? (
          value
        ) : (
          <a href={link} title="Show the lines with this value">
            {value}
          </a>
        )}
      </td>
    </tr>
  );
}
