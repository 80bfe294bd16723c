// SPDX-License-Identifier: Apache-2.0
//
// #/events (topics), #/events/groups, #/events/waiting and #/events/dead-letters, and the way to the page of one of each.
import { useState } from "preact/hooks";
import { useApi } from "../hooks";
import { hashOf, type Address } from "../model/address";
import type { Group, LetterQueue, Topic } from "../model/messages";
import { DataTable } from "../parts/data_table";
import { Count } from "../parts/entries";
import { Live, PageHead, Tabs } from "../parts/live";
import { UnknownPage } from "../parts/notice";
import { DeadLettersPage } from "./dead_letters_page";
import { GroupPage, GroupState } from "./group_page";
import { GroupLinks, TopicPage } from "./topic_page";
import { isPlace, WaitingCounts, WaitingPage } from "./waiting_page";

export function EventsPage({ address }: { address: Address }) {
  const [section = "topics", name, group, extra] = address.path;
  if (name === undefined && ["topics", "groups", "waiting", "dead-letters"].includes(section)) {
    return <Lists section={section} />;
  }
  if (name !== undefined && group === undefined) {
    if (section === "topics") return <TopicPage key={name} name={name} params={address.params} />;
    if (section === "groups") return <GroupPage key={name} name={name} />;
  }
  if (section === "dead-letters" && name !== undefined && group !== undefined && extra === undefined) {
    return <DeadLettersPage key={address.hash} topic={name} group={group} opened={address.params.get("letter")} />;
  }
  if (section === "waiting" && name !== undefined && isPlace(group) && extra === undefined) {
    return <WaitingPage key={address.hash} service={name} place={group} />;
  }
  return <UnknownPage address={address} />;
}

function Lists({ section }: { section: string }) {
  const dead = useApi<{ queues: LetterQueue[] }>("/api/events/dead-letters");
  const letters = dead.data?.queues.reduce((sum, queue) => sum + queue.letters, 0) ?? 0;
  const tabs = [
    ["topics", "Topics"],
    ["groups", "Consumer groups"],
    ["waiting", "Waiting"],
    ["dead-letters", letters > 0 ? `Dead letters (${letters.toLocaleString("en")})` : "Dead letters"],
  ] as const;
  return (
    <>
      <PageHead title="Events" />
      <Tabs
        label="Events"
        tabs={tabs.map(([name, text]) => ({ text, hash: hashOf(["events", name]), current: name === section }))}
      />
      {section === "topics" && <Topics />}
      {section === "groups" && <Groups />}
      {section === "waiting" && <WaitingCounts />}
      {section === "dead-letters" && (
        <Live loaded={dead} what="dead letters" part="event broker">
          {({ queues }) => <LetterQueues queues={queues} />}
        </Live>
      )}
    </>
  );
}

function Topics() {
  const loaded = useApi<{ topics: Topic[] }>("/api/events/topics");
  const [filter, setFilter] = useState("");
  const [all, setAll] = useState(false);
  const shown = (topic: Topic) => (all || topic.kind === "events") && topic.name.includes(filter.trim());
  return (
    <>
      <div class="toolbar">
        <input
          type="search"
          aria-label="Filter the topics"
          placeholder="Filter"
          value={filter}
          onInput={(event) => setFilter(event.currentTarget.value)}
        />
        <label>
          <input type="checkbox" checked={all} onChange={() => setAll(!all)} /> Show auxiliary topics
        </label>
      </div>
      <Live loaded={loaded} what="topics" part="event broker">
        {({ topics }) => (
          <DataTable
            label="Topics"
            rows={topics.filter(shown)}
            rowKey={(topic) => topic.name}
            empty={filter === "" ? "No topics yet. A topic appears with its first event." : "No topic matches."}
            columns={[
              { title: "Topic", cell: (topic) => <a href={hashOf(["events", "topics", topic.name])}>{topic.name}</a> },
              { title: "Messages", numeric: true, cell: (topic) => <Count value={topic.messages} /> },
              { title: "Partitions", numeric: true, minor: true, cell: (topic) => topic.partition_count },
              { title: "Read by", minor: true, cell: (topic) => <GroupLinks groups={topic.groups} /> },
            ]}
          />
        )}
      </Live>
    </>
  );
}

function Groups() {
  const loaded = useApi<{ groups: Group[] }>("/api/events/groups");
  return (
    <Live loaded={loaded} what="consumer groups" part="event broker">
      {({ groups }) => (
        <DataTable
          label="Consumer groups"
          rows={groups}
          rowKey={(group) => group.name}
          empty="No service has subscribed to a topic."
          columns={[
            { title: "Group", cell: (group) => <a href={hashOf(["events", "groups", group.name])}>{group.name}</a> },
            { title: "State", minor: true, cell: (group) => <GroupState group={group} /> },
            { title: "Members", numeric: true, cell: (group) => <Count value={group.member_count} /> },
            { title: "Lag", numeric: true, cell: (group) => <Count value={group.lag} /> },
            { title: "Topics", minor: true, cell: (group) => group.topics.join(", ") },
          ]}
        />
      )}
    </Live>
  );
}

function LetterQueues({ queues }: { queues: LetterQueue[] }) {
  return (
    <DataTable
      label="Dead letters"
      rows={queues}
      rowKey={(queue) => `${queue.topic} ${queue.group}`}
      empty="No dead letters. An event becomes one when a consumer group gives up on it."
      columns={[
        {
          title: "Topic",
          cell: (queue) => <a href={hashOf(["events", "dead-letters", queue.topic, queue.group])}>{queue.topic}</a>,
        },
        { title: "Group", cell: (queue) => queue.group },
        { title: "Letters", numeric: true, cell: (queue) => <Count value={queue.letters} bad /> },
      ]}
    />
  );
}
