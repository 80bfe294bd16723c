// SPDX-License-Identifier: Apache-2.0
//
// #/events/groups/{name}: the lag and the last error of a consumer group, its replays, members and partitions.
import { useApi } from "../hooks";
import { hashOf } from "../model/address";
import { plural } from "../model/format";
import type { Group, GroupDetails, Replay } from "../model/messages";
import type { Overview } from "../model/overview";
import type { TimeRange } from "../model/time_range";
import { ActionButton } from "../parts/action";
import { DataTable } from "../parts/data_table";
import { apiPath, Count } from "../parts/entries";
import { GroupError } from "../parts/group_error";
import { Card, Live, PageHead } from "../parts/live";
import { MetricChart } from "../parts/metric_chart";
import { ProblemList } from "../parts/problem_list";
import { RangePicker, useRange } from "../parts/range_picker";
import { Status, Time } from "../parts/small";
import { WithChanges } from "../parts/timeline";

const kDefaultRange = "1h";

export function GroupState({ group }: { group: Group }) {
  if (group.paused) return <Status tone="warn">{group.pause_pending ? "pause requested" : "paused"}</Status>;
  if (group.scaled_to_zero) return <Status tone="quiet">scaled to zero</Status>;
  if (group.member_count === 0) return <Status tone={group.lag > 0 ? "bad" : "quiet"}>no member</Status>;
  return group.state === "Stable" ? <Status tone="good">stable</Status> : <Status tone="warn">rebalancing</Status>;
}

export function GroupPage({ name }: { name: string }) {
  const loaded = useApi<GroupDetails>(apiPath("events", "groups", name));
  const range = useRange(kDefaultRange);
  const paused = loaded.data?.paused;
  const toggle = loaded.data && (
    <ActionButton
      path={apiPath("events", "groups", name, paused ? "resume" : "pause")}
      label={paused ? "Resume" : "Pause"}
      subject={name}
      confirm={paused ? "The group handles the events that have waited." : "Its events wait until you resume it."}
      onDone={loaded.reload}
    />
  );
  const actions = (
    <>
      {toggle}
      <RangePicker fallback={kDefaultRange} />
    </>
  );
  return (
    <WithChanges range={range}>
      <PageHead title={`Consumer group ${name}`} actions={actions}>
        {loaded.data && (
          <>
            <GroupState group={loaded.data} /> · {plural(loaded.data.lag, "event")} waiting
          </>
        )}
      </PageHead>
      <Live loaded={loaded} what="the consumer group" part="event broker">
        {(group) => (
          <div class="stack">
            <GroupProblems group={name} />
            <GroupError group={name} range={range} />
            <LagCharts group={name} range={range} />
            {group.replays.length > 0 && (
              <Card title="Replays">
                <Replays replays={group.replays} />
              </Card>
            )}
            <Card title="Members">
              <Members group={group} />
            </Card>
            <Card title="Partitions, largest lag first">
              <Positions group={group} />
            </Card>
          </div>
        )}
      </Live>
    </WithChanges>
  );
}

function GroupProblems({ group }: { group: string }) {
  const overview = useApi<Overview>("/api/overview").data;
  const ids = [`events/lag/${group}`, `events/no-member/${group}`];
  const problems = overview?.problems.filter(({ id }) => ids.includes(id)) ?? [];
  return problems.length === 0 ? null : <ProblemList problems={problems} incidents={overview?.incidents ?? []} />;
}

function LagCharts({ group, range }: { group: string; range: TimeRange }) {
  const name = JSON.stringify(group);
  // After a rebalance, two members may report the same partition.
  const byMembers = `sum by (topic) (max by (topic, partition) (kafka_consumergroup_lag{consumergroup=${name}}))`;
  const lag = `${byMembers} or on () sum by (consumergroup) (kafka_consumergroup_lag_sum{consumergroup=${name}})`;
  const oldest = `max by (group) (skerry_events_oldest_unhandled_seconds{group=${name}})`;
  return (
    <div class="charts">
      <MetricChart panel={{ title: "Lag, in events", query: lag }} range={range} note="By topic as the members report it, or else in all, as the broker does." />
      <MetricChart panel={{ title: "Age of the oldest unhandled event", query: oldest, unit: "seconds" }} range={range} />
    </div>
  );
}

const kReplayTones = { pending: "warn", running: "warn", done: "good", cancelled: "quiet" } as const;

function Replays({ replays }: { replays: Replay[] }) {
  const progress = ({ done, total, topic }: Replay) => (
    <>
      <progress aria-label={`Replay of ${topic}`} value={done} max={Math.max(total, 1)} /> {done.toLocaleString("en")}{" "}
      of {total.toLocaleString("en")}
    </>
  );
  return (
    <DataTable
      label="Replays"
      rows={replays}
      rowKey={(one) => one.id}
      empty=""
      columns={[
        { title: "Topic", cell: (one) => one.topic },
        { title: "Status", cell: (one) => <Status tone={kReplayTones[one.status]}>{one.status}</Status> },
        { title: "Progress", minor: true, cell: progress },
        { title: "From", minor: true, cell: (one) => <Time at={one.since} /> },
        { title: "Requested", minor: true, cell: (one) => <Time at={one.requested_at} /> },
      ]}
    />
  );
}

function Members({ group }: { group: GroupDetails }) {
  return (
    <DataTable
      label="Members"
      rows={group.members.map((member, index) => ({ ...member, number: index + 1 }))}
      rowKey={(member) => member.id}
      empty="No instance is reading. Events wait in their topic until one joins."
      columns={[
        { title: "Member", cell: (member) => <span title={member.id}>{member.number}</span> },
        { title: "Client", minor: true, cell: (member) => member.client_id },
        { title: "Host", cell: (member) => member.host.replace(/^\//, "") },
        { title: "Partitions", numeric: true, cell: (member) => member.partition_count },
      ]}
    />
  );
}

function Positions({ group }: { group: GroupDetails }) {
  const numberOf = (id: string) => group.members.findIndex((member) => member.id === id) + 1;
  return (
    <DataTable
      label="Partitions"
      rows={[...group.positions].sort((a, b) => b.lag - a.lag)}
      rowKey={(one) => `${one.topic} ${one.partition}`}
      empty="The group has no partitions yet."
      columns={[
        {
          title: "Topic",
          cell: (one) => <a href={hashOf(["events", "topics", one.topic], { partition: one.partition })}>{one.topic}</a>,
        },
        { title: "Partition", numeric: true, cell: (one) => one.partition },
        { title: "Lag", numeric: true, cell: (one) => <Count value={one.lag} /> },
        { title: "Committed", numeric: true, minor: true, cell: (one) => <Count value={one.committed_offset} /> },
        { title: "End offset", numeric: true, minor: true, cell: (one) => <Count value={one.end_offset} /> },
        { title: "Member", numeric: true, minor: true, cell: (one) => <Count value={numberOf(one.member) || null} /> },
      ]}
    />
  );
}
