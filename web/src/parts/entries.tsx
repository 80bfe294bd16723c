// SPDX-License-Identifier: Apache-2.0
//
// The parts of a list of messages, dead letters or failed tasks, whose entries open to show their data.
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { plural } from "../model/format";
import { describeData, readableText, type Data, type EventFields } from "../model/messages";
import { traceHash } from "../model/route";
import "../style/operations.css";
import { ActionButton } from "./action";
import { CopyButton, Time } from "./small";

interface EntryProps {
  /** The first line, and a preview or an error for the second. */
  head: ComponentChildren;
  line: string;
  failed?: boolean;
  open?: boolean;
  actions?: ComponentChildren;
  children: ComponentChildren;
}

export function Entry({ head, line, failed = false, open: opened = false, actions, children }: EntryProps) {
  const [open, setOpen] = useState(opened);
  return (
    <li class="entry">
      <details open={open} onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>
          <span class="entry-head">{head}</span>
          <span class={`entry-line ${failed ? "entry-error" : "mono"}`}>{failed ? line : line.slice(0, 300)}</span>
        </summary>
        {open && <div class="entry-body">{children}</div>}
      </details>
      {actions && <div class="actions">{actions}</div>}
    </li>
  );
}

export function TraceLink({ id }: { id: string }) {
  return id === "" ? null : <a href={traceHash(id)}>Trace</a>;
}

export function Pairs({ title, pairs }: { title: string; pairs: [string, ComponentChildren][] }) {
  if (pairs.length === 0) return null;
  return (
    <section>
      <h3>{title}</h3>
      <dl class="pair-list">
        {pairs.map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}

export function DataView({ data }: { data: Data }) {
  const text = readableText(data);
  return (
    <section>
      <h3>
        {describeData(data)} {text !== "" && <CopyButton value={text} what="the data" />}
      </h3>
      {text !== "" && (
        <pre class="text" tabIndex={0}>
          {text}
        </pre>
      )}
    </section>
  );
}

export function EventView({ event }: { event: EventFields }) {
  const headers = Object.entries(event.headers).filter(([name]) => !name.startsWith("ce_"));
  return (
    <>
      <DataView data={event.data} />
      <Pairs title="CloudEvents attributes" pairs={Object.entries(event.attributes)} />
      <Pairs title="Other headers" pairs={headers} />
    </>
  );
}

/** A time in milliseconds since 1970; 0 and undefined mean none. */
export function TimeMs({ ms }: { ms: number | undefined }) {
  return <Time at={ms ? new Date(ms).toISOString() : ""} />;
}

export function Count({ value, bad = false }: { value: number | undefined | null; bad?: boolean }) {
  if (value === undefined || value === null) return <span class="none">–</span>;
  return <span class={value === 0 ? "none" : bad ? "count-bad" : ""}>{value.toLocaleString("en")}</span>;
}

/** Reports a finished change. It takes the focus, because the button that had it usually disappears. */
export function useDone(): [ComponentChildren, (text: string) => void] {
  const [done, setDone] = useState<{ text: string } | null>(null);
  const element = useRef<HTMLParagraphElement>(null);
  useEffect(() => element.current?.focus(), [done]);
  const notice = done && (
    <p class="change-done" role="status" tabIndex={-1} ref={element}>
      {done.text}
    </p>
  );
  return [notice, (text) => setDone({ text })];
}

interface SettleProps {
  /** Continues with /redrive and /discard. */
  path: string;
  /** Undefined for all. */
  id?: string;
  /** Narrows "all". */
  filter?: Record<string, string>;
  /** "dead letter" or "failed task". */
  noun: string;
  onDone: (text: string) => void;
}

export function SettleButtons({ path, id, filter, noun, onDone }: SettleProps) {
  const all = id === undefined;
  const shared = { body: all ? { all, filter } : { ids: [id] }, subject: all ? `${noun}s` : `${noun} ${id}` };
  const dropped = all ? `Every ${noun}, including those that are not shown,` : `The ${noun}`;
  return (
    <>
      <ActionButton<{ redriven: number }>
        {...shared}
        path={`${path}/redrive`}
        label={all ? "Redrive all" : "Redrive"}
        confirm={all ? `Every ${noun} is handled again, including those that are not shown.` : undefined}
        onDone={({ redriven }) => onDone(`Redrove ${plural(redriven, noun)}.`)}
      />
      <ActionButton<{ discarded: number }>
        {...shared}
        path={`${path}/discard`}
        label={all ? "Discard all" : "Discard"}
        confirm={`${dropped} is dropped without being handled. This cannot be undone.`}
        danger
        onDone={({ discarded }) => onDone(`Discarded ${plural(discarded, noun)}.`)}
      />
    </>
  );
}

const kMaxListed = 1000;

/** Offers the longest list that the API returns, below a list that was cut at `limit`. */
export function MoreEntries({ limit, onLimit }: { limit: number; onLimit: (limit: number) => void }) {
  return (
    <p class="muted">
      Only {limit.toLocaleString("en")} are shown.{" "}
      {limit < kMaxListed && (
        <button type="button" class="quiet" onClick={() => onLimit(kMaxListed)}>
          Show up to {kMaxListed.toLocaleString("en")}
        </button>
      )}
    </p>
  );
}

/** "/api/queues/a%2Fb/failed". */
export function apiPath(...segments: string[]): string {
  return `/api/${segments.map(encodeURIComponent).join("/")}`;
}
