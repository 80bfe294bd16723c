// SPDX-License-Identifier: Apache-2.0
//
// #/events/topics/{name}?partition=&before=&text=: the messages of a topic, newest first, and its partitions.
import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { useApi } from "../hooks";
import { hashOf, withParams } from "../model/address";
import { plural } from "../model/format";
import { readableText, type Message, type Partition, type Topic } from "../model/messages";
import { DataTable } from "../parts/data_table";
import { apiPath, Count, Entry, EventView, TraceLink } from "../parts/entries";
import { useDraft } from "../parts/fields";
import { Card, Live, PageHead } from "../parts/live";
import { canCopy, PublishButton, type Published } from "../parts/publish_message";
import { Time } from "../parts/small";

type TopicDetails = Topic & { partitions: Partition[] };

export function GroupLinks({ groups }: { groups: Topic["groups"] }) {
  if (groups.length === 0) return <span class="none">no subscriber</span>;
  return (
    <span class="inline-list">
      {groups.map(({ name, lag }) => (
        <span key={name}>
          <a href={hashOf(["events", "groups", name])}>{name}</a>
          {lag > 0 && <span class="tag">lag {lag.toLocaleString("en")}</span>}
        </span>
      ))}
    </span>
  );
}

export function TopicPage({ name, params }: { name: string; params: URLSearchParams }) {
  const loaded = useApi<TopicDetails>(apiPath("events", "topics", name));
  const partition = params.get("partition") ?? "";
  const before = params.get("before") ?? "";
  return (
    <>
      <PageHead title={name}>
        {loaded.data && (
          <>
            {plural(loaded.data.messages, "message")} · Read by: <GroupLinks groups={loaded.data.groups} />
          </>
        )}
      </PageHead>
      <Live loaded={loaded} what="the topic" part="event broker">
        {(topic) => (
          <div class="stack">
            <Messages topic={topic} partition={partition} before={before} text={params.get("text") ?? ""} />
            <Card title="Partitions">
              <Partitions topic={topic} />
            </Card>
          </div>
        )}
      </Live>
    </>
  );
}

// The list stays still while someone reads it; a button loads what has arrived since.
function Messages({ topic, partition, before, text }: { topic: TopicDetails; partition: string; before: string; text: string }) {
  const path = withParams(apiPath("events", "topics", topic.name, "messages"), { partition, before, text });
  const loaded = useApi<{ messages: Message[]; older: string; searched?: number }>(path, null);
  const [typed, setTyped] = useDraft(text);
  const [published, setPublished] = useState<Published | null>(null);
  const onPublished = (where: Published) => {
    setPublished(where);
    loaded.reload();
  };
  const takesMessages = topic.kind === "events";
  const chosen = topic.partitions.filter((one) => partition === "" || String(one.partition) === partition);
  const end = chosen.reduce((sum, one) => sum + one.end_offset, 0);
  const [seen, setSeen] = useState(end);
  useEffect(() => setSeen(end), [loaded.updatedAt, path]);
  const link = (params: Record<string, string>) => hashOf(["events", "topics", topic.name], { partition, text, ...params });
  const older = loaded.data?.older ?? "";
  const actions = (
    <div class="actions">
      {before !== "" && <a href={link({})}>Newest</a>}
      {older !== "" && <a href={link({ before: older })}>{text === "" ? "Older" : "Search further back"}</a>}
      {before === "" && (
        <button type="button" onClick={loaded.reload}>
          {end > seen ? `Show ${plural(end - seen, "new message")}` : "Refresh"}
        </button>
      )}
      <select
        aria-label="Partition"
        value={partition}
        onChange={(event) => (location.hash = link({ partition: event.currentTarget.value }))}
      >
        <option value="">All partitions</option>
        {topic.partitions.map((one) => (
          <option key={one.partition} value={String(one.partition)}>
            Partition {one.partition}
          </option>
        ))}
      </select>
      {takesMessages && <PublishButton topic={topic.name} onDone={onPublished} />}
    </div>
  );
  const search = (event: Event) => {
    event.preventDefault();
    if (typed === text && before === "") loaded.reload();
    else location.hash = link({ text: typed });
  };
  return (
    <Card title="Messages, newest first" actions={actions}>
      <form class="toolbar" role="search" aria-label="Search the messages" onSubmit={search}>
        <input type="search" name="text" aria-label="Text in a message" placeholder="Text in the key, headers or data" value={typed} onInput={(event) => setTyped(event.currentTarget.value)} />
        <button type="submit">Search</button>
        <span class="muted" role="status">
          {loaded.data?.searched !== undefined && `Searched ${plural(loaded.data.searched, "message")}${older === "" ? "" : "; older ones may match too"}. `}
          {published !== null && `Published at partition ${published.partition}, offset ${published.offset}.`}
        </span>
      </form>
      <Live loaded={loaded} what="messages" part="event broker">
        {({ messages }) =>
          messages.length === 0 ? (
            <p class="empty">{text === "" ? "No messages." : "None of them has this text."}</p>
          ) : (
            <ul class="entries">
              {messages.map((message) => (
                <MessageEntry key={`${message.partition}:${message.offset}`} message={message}>
                  {takesMessages && canCopy(message) && <PublishButton topic={topic.name} like={message} onDone={onPublished} />}
                </MessageEntry>
              ))}
            </ul>
          )
        }
      </Live>
    </Card>
  );
}

function MessageEntry({ message, children }: { message: Message; children: ComponentChildren }) {
  const preview = useMemo(() => readableText(message.data).replace(/\s+/g, " "), [message]);
  const head = (
    <>
      <strong>{message.attributes["type"] ?? "Record"}</strong>
      {message.key !== null && <span>key {message.key}</span>}
      <Time at={message.timestamp} />
      <span class="muted">
        partition {message.partition}, offset {message.offset}
      </span>
    </>
  );
  return (
    <Entry head={head} line={preview} actions={<TraceLink id={message.trace_id} />}>
      <EventView event={message} />
      <div class="actions">{children}</div>
    </Entry>
  );
}

function Partitions({ topic }: { topic: TopicDetails }) {
  return (
    <DataTable
      label="Partitions"
      rows={topic.partitions}
      rowKey={(one) => String(one.partition)}
      empty="No partitions."
      columns={[
        { title: "Partition", cell: (one) => one.partition },
        { title: "Messages", numeric: true, cell: (one) => <Count value={one.end_offset - one.first_offset} /> },
        { title: "First offset", numeric: true, minor: true, cell: (one) => one.first_offset },
        { title: "End offset", numeric: true, minor: true, cell: (one) => one.end_offset },
        { title: "Leader", numeric: true, minor: true, cell: (one) => (one.leader < 0 ? "none" : one.leader) },
        { title: "In sync", numeric: true, minor: true, cell: (one) => `${one.in_sync_replicas} of ${one.replicas}` },
      ]}
    />
  );
}
