// SPDX-License-Identifier: Apache-2.0
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { fetchOperations } from "../api";
import { normalizeDuration } from "../model/format";
import { kLimits, type Query } from "../model/route";
import { Check, Choice, TermsField, useDraft } from "./fields";

const kStatuses = ["ok", "refused", "failed", "2xx", "3xx", "4xx", "5xx"];

interface SearchFormProps {
  query: Query;
  services: string[];
  onSearch: (query: Query) => void;
  live: boolean;
  onLive: (live: boolean) => void;
  busy: boolean;
}

/** Choices take effect at once; what is typed does when the form is sent. */
export function SearchForm({ query, services, onSearch, live, onLive, busy }: SearchFormProps) {
  const [typed, setTyped] = useDraft(query.minDuration);
  const [text, setText] = useDraft(query.text);
  const [wrong, setWrong] = useState(false);
  const operations = useOperations(query.service);
  useLayoutEffect(() => setWrong(false), [query.minDuration]);
  const search = (change: Partial<Query>) => {
    const minDuration = normalizeDuration(typed);
    setWrong(minDuration === null);
    if (minDuration !== null) onSearch({ ...query, minDuration, text, ...change });
  };
  const submit = (event: Event) => {
    event.preventDefault();
    search({});
  };
  return (
    <form class="search" onSubmit={submit} aria-label="Filter traces" aria-busy={busy}>
      <TermsField value={text} placeholder={'order ID, "some text", key=value'} onInput={setText} />
      <Choice label="Status" narrow value={query.status} options={kStatuses} all="Any" onChange={(status) => search({ status })} />
      <Choice
        label="Service"
        value={query.service}
        options={services}
        all="All"
        onChange={(service) => search({ service, operation: "" })}
      />
      <Choice
        label="Operation"
        value={query.operation}
        options={operations}
        all="All"
        disabled={query.service === ""}
        onChange={(operation) => search({ operation })}
      />
      <label class="field narrow">
        <span>Min. duration</span>
        <input
          name="duration"
          value={typed}
          placeholder="e.g. 5ms"
          autocomplete="off"
          aria-invalid={wrong}
          aria-describedby={wrong ? "duration-wrong" : undefined}
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
        {wrong && (
          <span id="duration-wrong" class="wrong" role="alert">
            Enter a duration such as 500us, 5ms or 1.5s.
          </span>
        )}
      </label>
      <Choice
        label="Page size"
        narrow
        value={String(query.limit)}
        options={kLimits.map(String)}
        onChange={(limit) => search({ limit: Number(limit) })}
      />
      <Check label="With failed spans" checked={query.errorsOnly} onChange={(errorsOnly) => search({ errorsOnly })} />
      <Check label="Internal traces" checked={query.internal} onChange={(internal) => search({ internal })} />
      <Check label="Live" checked={live} onChange={onLive} />
      <button type="submit" class="primary">
        Search
      </button>
    </form>
  );
}

function useOperations(service: string): string[] {
  const [held, setHeld] = useState<{ service: string; operations: string[] }>({ service: "", operations: [] });
  useEffect(() => {
    if (service === "") return;
    const aborted = new AbortController();
    fetchOperations(service, aborted.signal).then(
      (operations) => setHeld({ service, operations }),
      // The search itself says what is wrong with the store; without the list one can still search all operations.
      () => undefined,
    );
    return () => aborted.abort();
  }, [service]);
  return held.service === service ? held.operations : [];
}
