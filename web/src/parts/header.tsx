// SPDX-License-Identifier: Apache-2.0
import { useEffect, useRef } from "preact/hooks";
import { hashOf } from "../model/address";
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
      <SearchBox />
    </header>
  );
}

/** Finds anything by its ID or name. The key / moves the focus here. */
function SearchBox() {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    const focusOnSlash = (event: KeyboardEvent) => {
      const isTyping = event.target instanceof Element && event.target.matches("input, textarea, select");
      if (event.key !== "/" || isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
      event.preventDefault();
      input.current?.focus();
    };
    addEventListener("keydown", focusOnSlash);
    return () => removeEventListener("keydown", focusOnSlash);
  }, []);
  const search = (event: Event) => {
    event.preventDefault();
    const text = input.current!.value.trim();
    if (text === "") return input.current!.focus();
    input.current!.value = "";
    document.getElementById("main")?.focus({ preventScroll: true });
    // A header says that it holds a trace ID. A bare ID may as well be an order's.
    const trace = /^(x-trace-id:|traceparent:|00-[0-9a-f]{32}-)/i.test(text) ? traceIdOf(text) : null;
    location.hash = trace === null ? hashOf(["search"], { q: text }) : traceHash(trace);
  };
  return (
    <form class="lookup" role="search" onSubmit={search}>
      <input
        id="search"
        ref={input}
        aria-label="Find a trace, order, saga, event or service"
        aria-keyshortcuts="/"
        placeholder="Trace, order, saga, event, service"
        autocomplete="off"
        spellcheck={false}
      />
      <button type="submit">Find</button>
    </form>
  );
}
