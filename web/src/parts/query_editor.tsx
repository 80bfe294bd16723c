// SPDX-License-Identifier: Apache-2.0
//
// A field for PromQL that completes metrics, functions, labels and their values.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { getAs } from "../api";
import { usePolled } from "../hooks";
import { withParams } from "../model/address";
import type { Metric } from "../model/chart";
import { completed, kFunctions, kKeywords, kWindows, placeOf, ranked } from "../model/completion";
import { periodOf, type TimeRange } from "../model/time_range";
import { useDraft } from "./fields";

const kMaxSuggestions = 12;
const kMaxLabelValues = 2000;

/** The labels of the selected series, or the values of one. An empty selector selects all, and null none. */
export function useLabels(selector: string | null, label: string, range: TimeRange): string[] {
  const load = async (signal: AbortSignal) => {
    if (selector === null) return [];
    const { from, to } = periodOf(range);
    const path = label === "" ? "/api/v1/labels" : `/api/v1/label/${encodeURIComponent(label)}/values`;
    const params = { "match[]": selector, start: Math.floor(from / 1000) - 300, end: Math.ceil(to / 1000), limit: kMaxLabelValues };
    return (await getAs<{ data: string[] }>(withParams(path, params), signal)).data.filter((name) => name !== "__name__");
  };
  return usePolled(JSON.stringify([selector, label, range]), load, () => null).data ?? [];
}

function seriesNames({ name, classic, native, type }: Metric): string[] {
  return [...(classic ? [`${name}_bucket`, `${name}_count`, `${name}_sum`] : []), ...(native || type !== "histogram" ? [name] : [])];
}

interface EditorProps {
  query: string;
  metrics: Metric[];
  range: TimeRange;
  onRun: (query: string) => void;
}

export function QueryEditor({ query, metrics, range, onRun }: EditorProps) {
  const [text, setText] = useDraft(query);
  /** Null while no suggestions are wanted. */
  const [cursor, setCursor] = useState<number | null>(null);
  const [active, setActive] = useState(-1);
  const area = useRef<HTMLTextAreaElement>(null);
  const moveTo = useRef<number | null>(null);
  useLayoutEffect(() => {
    if (moveTo.current !== null) area.current?.setSelectionRange(moveTo.current, moveTo.current);
    moveTo.current = null;
  });
  const place = placeOf(text, cursor ?? 0);
  const needsLabels = place.kind === "label" || place.kind === "value";
  const labels = useLabels(needsLabels ? place.metric : null, place.label, range);
  const words = { expression: [...metrics.flatMap(seriesNames), ...kFunctions, ...kKeywords], label: labels, value: labels, window: kWindows, nothing: [] };
  const isWanted = cursor !== null && (place.kind !== "expression" || place.prefix !== "");
  const suggestions = isWanted ? ranked(words[place.kind], place.prefix, kMaxSuggestions) : [];
  const suggestAt = (position: number | null) => {
    setCursor(position);
    setActive(-1);
  };
  const accept = (word: string) => {
    const [next, after] = completed(text, cursor!, place, word);
    setText(next);
    moveTo.current = after;
    suggestAt(next.slice(0, after).endsWith('="') ? after : null);
  };
  const run = (event: Event) => {
    event.preventDefault();
    suggestAt(null);
    onRun(text.trim());
  };
  const press = (event: KeyboardEvent) => {
    const direction = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const chosen = event.key === "Tab" && !event.shiftKey ? suggestions[Math.max(0, active)] : event.key === "Enter" ? suggestions[active] : undefined;
    if (direction !== undefined && suggestions.length > 0) {
      event.preventDefault();
      setActive((Math.max(active, direction < 0 ? 0 : -1) + direction + suggestions.length) % suggestions.length);
    } else if (chosen !== undefined) {
      event.preventDefault();
      accept(chosen);
    } else if (event.key === "Enter" && !event.shiftKey && !event.isComposing) {
      run(event);
    } else if (["Escape", "ArrowLeft", "ArrowRight", "Home", "End"].includes(event.key)) {
      suggestAt(null);
    }
  };
  const type = ({ value, selectionStart }: HTMLTextAreaElement) => {
    setText(value);
    suggestAt(selectionStart);
  };
  return (
    <form class="query-editor" aria-label="PromQL" onSubmit={run}>
      <div>
        <textarea
          ref={area}
          aria-label="PromQL query"
          aria-autocomplete="list"
          aria-controls="suggestions"
          aria-activedescendant={active < 0 ? undefined : `suggestion-${active}`}
          rows={Math.min(8, Math.max(2, text.split("\n").length))}
          value={text}
          placeholder="sum by (job) (rate(http_server_request_duration_seconds_count[$__rate_interval]))"
          spellcheck={false}
          autocapitalize="off"
          onInput={(event) => type(event.currentTarget)}
          onKeyDown={press}
          onClick={() => suggestAt(null)}
          onBlur={() => suggestAt(null)}
        />
        <ul id="suggestions" role="listbox" aria-label="Suggestions" hidden={suggestions.length === 0} onMouseDown={(event) => event.preventDefault()}>
          {suggestions.map((word, index) => (
            <li key={word} id={`suggestion-${index}`} role="option" aria-selected={index === active} onClick={() => accept(word)}>
              {word}
            </li>
          ))}
        </ul>
        <p class="chart-note">Enter runs the query, Tab completes a word, and Shift+Enter starts a line.</p>
      </div>
      <button type="submit" class="primary">
        Run
      </button>
    </form>
  );
}
