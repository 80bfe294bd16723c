// SPDX-License-Identifier: Apache-2.0
//
// #/events/topics/{name}?partition=&before=: the messages of a topic, newest first, and its partitions.
import { useEffect, useMemo, useState } from "preact/hooks";
import { useApi } from "../hooks";
import { hashOf, withParams } from "../model/address";
import { plural } from "../model/format";
import { readableText, type Message, type Partition, type Topic } from "../model/messages";
import { DataTable } from "../parts/data_table";
import { apiPath, Count, Entry, EventView, TraceLink } from "../parts/entries";
import { Card, Live, PageHead } from "../parts/live";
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
            <Messages topic={topic} partition={partition} before={before} />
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
function Messages({ topic, partition, before }: { topic: TopicDetails; partition: string; before: string }) {
  const path = withParams(apiPath("events", "topics", topic.name, "messages"), { partition, before });
  const loaded = useApi<{ messages: Message[]; older: string }>(path, null);
  const chosen = topic.partitions.filter((one) => partition === "" || String(one.partition) === partition);
  const end = chosen.reduce((sum, one) => sum + one.end_offset, 0);
  const [seen, setSeen] = useState(end);
  useEffect(() => setSeen(end), [loaded.updatedAt, path]);
  const link = (params: Record<string, string>) => hashOf(["events", "topics", topic.name], { partition, ...params });
  const older = loaded.data?.older ?? "";
  const actions = (
    <div class="actions">
      {before !== "" && <a href={link({})}>Newest</a>}
      {older !== "" && <a href={link({ before: older })}>Older</a>}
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
    </div>
  );
  return (
    <Card title="Messages, newest first" actions={actions}>
      <Live loaded={loaded} what="messages" part="event broker">
        {({ messages }) =>
          messages.length === 0 ? (
            <p class="empty">No messages.</p>
          ) : (
            <ul class="entries">
              {messages.map((message) => (
                <MessageEntry key={`${message.partition}:${message.offset}`} message={message} />
              ))}
            </ul>
          )
        }
      </Live>
    </Card>
  );
}

function MessageEntry({ message }: { message: Message }) {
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
