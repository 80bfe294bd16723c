// SPDX-License-Identifier: Apache-2.0
//
// #/queues: the work queues with their depth. #/queues/{name}: one queue with its failed tasks.
import { useState } from "preact/hooks";
import { useApi } from "../hooks";
import { hashOf, withParams, type Address } from "../model/address";
import { plural } from "../model/format";
import type { FailedTask, Queue } from "../model/messages";
import { DataTable } from "../parts/data_table";
import { apiPath, Count, DataView, Entry, MoreEntries, SettleButtons, TraceLink, useDone } from "../parts/entries";
import { Card, Live, PageHead } from "../parts/live";
import { UnknownPage } from "../parts/notice";

export function QueuesPage({ address }: { address: Address }) {
  const [name, extra] = address.path;
  if (extra !== undefined) return <UnknownPage address={address} />;
  return name === undefined ? <QueueList /> : <QueuePage key={name} name={name} />;
}

function QueueList() {
  const loaded = useApi<{ broker: string; queues: Queue[] }>("/api/queues");
  const onRabbit = loaded.data?.broker === "rabbitmq";
  const broker = onRabbit ? "RabbitMQ" : "the event broker";
  return (
    <>
      <PageHead title="Queues">
        {loaded.data && `${plural(loaded.data.queues.length, "work queue")} on ${broker}`}
      </PageHead>
      <Live loaded={loaded} what="work queues" part="queue broker">
        {({ queues }) => (
          <div class="stack">
            <Depths queues={queues} />
            {onRabbit && (
              <p class="muted">
                A queue appears once its service's metrics have been collected. RabbitMQ does not count the tasks that
                workers hold, which include most delayed ones.
              </p>
            )}
          </div>
        )}
      </Live>
    </>
  );
}

function Depths({ queues }: { queues: Queue[] }) {
  return (
    <DataTable
      label="Work queues"
      rows={queues}
      rowKey={(queue) => queue.name}
      empty="No work queues. A queue appears when a service first uses it."
      columns={[
        { title: "Queue", cell: (queue) => <a href={hashOf(["queues", queue.name])}>{queue.name}</a> },
        { title: "Waiting", numeric: true, cell: (queue) => <Count value={queue.waiting} /> },
        { title: "Running", numeric: true, minor: true, cell: (queue) => <Count value={queue.running} /> },
        { title: "Delayed", numeric: true, minor: true, cell: (queue) => <Count value={queue.delayed} /> },
        { title: "Failed", numeric: true, cell: (queue) => <Count value={queue.failed} bad /> },
        { title: "Workers", numeric: true, minor: true, cell: (queue) => <Count value={queue.workers} /> },
      ]}
    />
  );
}

function QueuePage({ name }: { name: string }) {
  const loaded = useApi<Queue>(apiPath("queues", name));
  return (
    <>
      <PageHead title={`Queue ${name}`} />
      <Live loaded={loaded} what="the queue" part="queue broker">
        {(queue) => (
          <div class="stack">
            <Depths queues={[queue]} />
            <FailedTasks name={name} onChange={loaded.reload} />
          </div>
        )}
      </Live>
    </>
  );
}

function FailedTasks({ name, onChange }: { name: string; onChange: () => void }) {
  const path = apiPath("queues", name);
  const [limit, setLimit] = useState(100);
  const loaded = useApi<{ tasks: FailedTask[]; more: boolean }>(withParams(`${path}/failed`, { limit }), 5000);
  const [notice, report] = useDone();
  const done = (text: string) => {
    report(text);
    loaded.reload();
    onChange();
  };
  const all = (loaded.data?.tasks.length ?? 0) > 0 && (
    <div class="actions">
      <SettleButtons path={path} noun="failed task" onDone={done} />
    </div>
  );
  return (
    <Card title="Failed tasks, oldest first" actions={all}>
      {notice}
      <Live loaded={loaded} what="failed tasks" part="queue broker">
        {({ tasks, more }) => (
          <>
            {tasks.length === 0 && <p class="empty">No failed tasks.</p>}
            <ul class="entries">
              {tasks.map((task) => (
                <TaskEntry key={task.id} task={task} path={path} onDone={done} />
              ))}
            </ul>
            {more && <MoreEntries limit={limit} onLimit={setLimit} />}
          </>
        )}
      </Live>
    </Card>
  );
}

function TaskEntry({ task, path, onDone }: { task: FailedTask; path: string; onDone: (text: string) => void }) {
  const head = (
    <>
      <strong class="mono">{task.id}</strong>
      <span class="muted">{plural(task.attempts, "attempt")}</span>
    </>
  );
  const actions = (
    <>
      <TraceLink id={task.trace_id} />
      <SettleButtons path={path} id={task.id} noun="failed task" onDone={onDone} />
    </>
  );
  return (
    <Entry head={head} line={task.error} failed actions={actions}>
      <DataView data={task.data} />
    </Entry>
  );
}
