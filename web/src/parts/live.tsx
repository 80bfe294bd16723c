// SPDX-License-Identifier: Apache-2.0
//
// The frame of a page that shows polled data.
//
//   const topics = useApi<Topics>("/api/events/topics");
//   <PageHead title="Events">{topics.data && plural(topics.data.topics.length, "topic")}</PageHead>
//   <Live loaded={topics} what="topics" part="event broker">{(data) => <TopicTable topics={data.topics} />}</Live>
import type { ComponentChildren } from "preact";
import { useNow, useTitle, type Loaded } from "../hooks";
import type { ApiError } from "../api";
import { Failed, Loading, Stale } from "./notice";

/** The page's heading, which is also the window's title, with a summary beside it and buttons at the right. */
export function PageHead(props: { title: string; actions?: ComponentChildren; children?: ComponentChildren }) {
  useTitle(props.title);
  return (
    <div class="page-head">
      <h1>{props.title}</h1>
      {props.children && <p class="totals">{props.children}</p>}
      {props.actions && <div class="page-actions">{props.actions}</div>}
    </div>
  );
}

interface LiveProps<T> {
  loaded: Loaded<T>;
  /** What is being loaded, for screen readers. */
  what: string;
  /** The part of the platform that has the data, for error messages. */
  part: string;
  children: (data: T) => ComponentChildren;
}

/** A placeholder, then the data or the reason why there is none. After a failure, the last data stays with a notice. */
export function Live<T>({ loaded, what, part, children }: LiveProps<T>) {
  const { data, error, updatedAt } = loaded;
  if (data === null) return error ? <Failed error={error} part={part} retry={loaded.reload} /> : <Loading what={what} />;
  return (
    <>
      {error !== null && updatedAt !== null && <StaleSince error={error} updatedAt={updatedAt} />}
      {children(data)}
    </>
  );
}

function StaleSince({ error, updatedAt }: { error: ApiError; updatedAt: number }) {
  return <Stale error={error} updatedAt={updatedAt} now={useNow()} />;
}

/** A titled box. */
export function Card(props: { title: string; actions?: ComponentChildren; class?: string; children: ComponentChildren }) {
  return (
    <section class={`card ${props.class ?? ""}`}>
      <div class="card-head">
        <h2>{props.title}</h2>
        {props.actions}
      </div>
      {props.children}
    </section>
  );
}

/** Links to the views of one page. */
export function Tabs({ label, tabs }: { label: string; tabs: { text: string; hash: string; current: boolean }[] }) {
  return (
    <nav class="tabs" aria-label={label}>
      {tabs.map(({ text, hash, current }) => (
        <a key={hash} href={hash} aria-current={current ? "page" : undefined}>
          {text}
        </a>
      ))}
    </nav>
  );
}
