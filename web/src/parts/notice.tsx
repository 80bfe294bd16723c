// SPDX-License-Identifier: Apache-2.0
//
// What a page shows where its data would be: nothing yet, nothing at all, or why there is nothing and what to do.
import type { ComponentChildren } from "preact";
import { ApiError } from "../api";
import { useTitle } from "../hooks";
import type { Address } from "../model/address";
import { formatAgo } from "../model/format";

interface NoticeProps {
  title: string;
  level?: "h1" | "h2";
  tone?: "plain" | "error";
  children?: ComponentChildren;
}

export function Notice({ title, level: Heading = "h2", tone = "plain", children }: NoticeProps) {
  return (
    <section class={`notice ${tone}`} role={tone === "error" ? "alert" : "status"}>
      <Heading>{title}</Heading>
      {children}
    </section>
  );
}

export function UnknownPage({ address }: { address: Address }) {
  useTitle("Not found");
  return (
    <Notice title="Page not found" level="h1">
      <p>
        <code>{address.hash}</code> does not exist. View the <a href="#/services">services</a> or search the{" "}
        <a href="#/traces">traces</a>.
      </p>
    </Notice>
  );
}

export function Loading({ what }: { what: string }) {
  return (
    <div class="loading" role="status">
      <span class="visually-hidden">Loading {what}</span>
      <div class="skeleton" />
      <div class="skeleton" />
      <div class="skeleton" />
      <div class="skeleton" />
    </div>
  );
}

/** What can be done about a failure of the API. `part` is what did not answer, behind the dashboard. */
function Remedy({ error, part }: { error: ApiError; part: string }) {
  switch (error.failure) {
    case "offline":
      return (
        <p>
          The dashboard server is not responding. Check that <code>skerry dev</code> is still running. This page
          retries automatically.
        </p>
      );
    case "timeout":
      return <p>The {part} is slow or overloaded. This page retries automatically.</p>;
    case "upstream":
      return (
        <p>
          The dashboard is running, but the {part} is not responding. Check the {part} log for the cause. This page
          retries automatically.
        </p>
      );
    case "refused":
      return <p>The request was rejected. Change its parameters and try again.</p>;
    case "shape":
      return <p>The {part} returned an unexpected response. Check that its address points to the right server.</p>;
    default:
      return <p>Check the {part} log for details. This page retries automatically.</p>;
  }
}

export function Failed({ error, part, retry }: { error: ApiError; part: string; retry: () => void }) {
  return (
    <Notice title={`Could not read the ${part}`} tone="error">
      <p class="reason">{error.message}</p>
      <Remedy error={error} part={part} />
      <button type="button" onClick={retry}>
        Retry now
      </button>
    </Notice>
  );
}

/** Above data that is still shown and no longer fresh. */
export function Stale({ error, updatedAt, now }: { error: ApiError; updatedAt: number; now: number }) {
  return (
    <p class="stale" role="alert">
      <strong>Not live.</strong> Last updated {formatAgo(now - updatedAt)}: {error.message}.
    </p>
  );
}
