// SPDX-License-Identifier: Apache-2.0
//
// The live tasks of one instance. Listing them interrupts its workers, so they are loaded only on request.
import { useState } from "preact/hooks";
import { useApi } from "../hooks";
import { withParams } from "../model/address";
import { formatAge, plural } from "../model/format";
import { servicePath, type ProjectService } from "../model/project";
import { DataTable, type Column } from "./data_table";
import { Card } from "./live";
import { Loading } from "./notice";

interface LiveTask {
  id: number;
  name: string;
  state: string;
  state_ms: number;
  worker: number;
  awaiters: { function: string; file?: string; line?: number }[];
}

const kColumns: Column<LiveTask>[] = [
  { title: "Task", cell: ({ id, name }) => `${id} ${name}` },
  { title: "State", cell: ({ state }) => state },
  { title: "For", numeric: true, cell: ({ state_ms }) => formatAge(state_ms) },
  { title: "Worker", numeric: true, minor: true, cell: ({ worker }) => worker },
  { title: "In", minor: true, cell: ({ awaiters }) => <Awaiters places={awaiters} /> },
];

function Awaiters({ places }: { places: LiveTask["awaiters"] }) {
  const [first, ...rest] = places.map((place) => place.function + (place.file ? ` (${place.file}:${place.line})` : ""));
  if (rest.length === 0) return <code>{first}</code>;
  return (
    <details>
      <summary>
        <code>{first}</code>
      </summary>
      <pre class="text">{rest.join("\n")}</pre>
    </details>
  );
}

export function TaskList({ service }: { service: ProjectService }) {
  const [chosen, setChosen] = useState("");
  const names = service.instances.filter(({ registration }) => registration?.admin_address).map(({ name }) => name);
  if (names.length === 0) return null;
  const choice = (
    <select
      aria-label="Instance whose tasks are shown"
      value={chosen}
      onChange={(event) => setChosen(event.currentTarget.value)}
    >
      <option value="">Choose an instance</option>
      {names.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
  return (
    <Card title="Live tasks" actions={choice} class="live-tasks">
      {names.includes(chosen) && <Tasks path={withParams(servicePath(service.name, "tasks"), { instance: chosen })} />}
    </Card>
  );
}

function Tasks({ path }: { path: string }) {
  const { data, error, reload } = useApi<{ total: number; tasks: LiveTask[] }>(path, null);
  if (data === null) return error ? <p class="empty">{error.message}</p> : <Loading what="tasks" />;
  return (
    <>
      <p class="actions">
        {plural(data.total, "task")}
        <button type="button" class="quiet" onClick={reload}>
          Refresh
        </button>
      </p>
      <DataTable label="Tasks" columns={kColumns} rows={data.tasks} rowKey={({ id }) => `${id}`} empty="None." />
    </>
  );
}
