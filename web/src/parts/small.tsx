// SPDX-License-Identifier: Apache-2.0
//
// Small parts that several pages use.
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { useNow } from "../hooks";
import { colorVariable } from "../model/color";
import { formatAge, formatClock, formatDay } from "../model/format";

export function ServiceDot({ color }: { color: number | undefined }) {
  return <span class="service-dot" style={{ "--service": colorVariable(color) }} aria-hidden="true" />;
}

const kCopiedVisibleMs = 1500;

/** Copies `value`; says so for a moment. */
export function CopyButton({ value, what }: { value: string; what: string }) {
  const [outcome, setOutcome] = useState<"" | "Copied" | "Copy failed">("");
  const timer = useRef<ReturnType<typeof setTimeout> | undefined>(undefined);
  useEffect(() => () => clearTimeout(timer.current), []);
  const copy = async () => {
    const copied = await navigator.clipboard.writeText(value).then(
      () => true,
      () => false,
    );
    setOutcome(copied ? "Copied" : "Copy failed");
    clearTimeout(timer.current);
    timer.current = setTimeout(() => setOutcome(""), kCopiedVisibleMs);
  };
  return (
    <button type="button" class="quiet copy" aria-label={`Copy ${what}`} onClick={() => void copy()}>
      <span aria-live="polite">{outcome || "Copy"}</span>
    </button>
  );
}

/** The time of day; the date where it is not today's. */
export function Moment({ milliseconds, now }: { milliseconds: number; now: number }) {
  const day = formatDay(milliseconds);
  return (
    <time dateTime={new Date(milliseconds).toISOString()} title={new Date(milliseconds).toString()}>
      {day === formatDay(now) ? "" : `${day} `}
      {formatClock(milliseconds)}
    </time>
  );
}

/** An RFC 3339 time from the API, in local time and to the second. */
export function Time({ at }: { at: string }) {
  const milliseconds = Date.parse(at);
  if (Number.isNaN(milliseconds)) return <span class="none">–</span>;
  const day = formatDay(milliseconds);
  return (
    <time dateTime={at} title={new Date(milliseconds).toString()}>
      {day === formatDay(Date.now()) ? "" : `${day} `}
      {formatClock(milliseconds).slice(0, 8)}
    </time>
  );
}

/** The time since an RFC 3339 time, counting up: "1 m 12 s". */
export function Age({ since }: { since: string }) {
  const now = useNow();
  const milliseconds = Date.parse(since);
  if (Number.isNaN(milliseconds)) return <span class="none">–</span>;
  return (
    <time dateTime={since} title={`Since ${new Date(milliseconds).toString()}`}>
      {formatAge(now - milliseconds)}
    </time>
  );
}

export type Tone = "good" | "warn" | "bad" | "quiet";

/** A coloured dot and the word that it stands for. */
export function Status({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return <span class={`status status-${tone}`}>{children}</span>;
}
