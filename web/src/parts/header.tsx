// SPDX-License-Identifier: Apache-2.0
import { useRef, useState } from "preact/hooks";
import { traceHash, traceIdOf } from "../model/route";
import type { PageEntry } from "../pages/pages";
import { Logo } from "./icons";

export function Header({ pages, current }: { pages: PageEntry[]; current: string | undefined }) {
  return (
    <header class="top">
      <a class="brand" href="#/">
        <Logo />
        <span>Skerry</span>
      </a>
      <nav aria-label="Pages">
        {pages
          .filter(({ label }) => label !== undefined)
          .map(({ name, label }) => (
            <a key={name} href={`#/${name}`} aria-current={name === current ? "page" : undefined}>
              {label}
            </a>
          ))}
      </nav>
      <TraceLookup />
    </header>
  );
}

/** Opens a trace by its id, as it stands in the header x-trace-id of every response. */
function TraceLookup() {
  const input = useRef<HTMLInputElement>(null);
  const [wrong, setWrong] = useState(false);
  const open = (event: Event) => {
    event.preventDefault();
    const id = traceIdOf(input.current!.value);
    setWrong(id === null);
    if (id === null) return input.current!.focus();
    input.current!.value = "";
    location.hash = traceHash(id);
  };
  return (
    <form class="lookup" role="search" onSubmit={open}>
      <label class="visually-hidden" for="trace-id">
        Open a trace by ID
      </label>
      <input
        id="trace-id"
        ref={input}
        class="mono"
        placeholder="Trace ID (x-trace-id)"
        autocomplete="off"
        spellcheck={false}
        aria-invalid={wrong}
        aria-describedby={wrong ? "trace-id-wrong" : undefined}
        onInput={() => setWrong(false)}
      />
      <button type="submit">Open</button>
      {wrong && (
        <span id="trace-id-wrong" class="wrong" role="alert">
          Enter a trace ID of up to 32 hexadecimal digits.
        </span>
      )}
    </form>
  );
}
