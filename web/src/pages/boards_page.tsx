// SPDX-License-Identifier: Apache-2.0
//
// #/boards lists the boards, which are files in the project, and #/boards/{name} shows the charts of one.
import { useState } from "preact/hooks";
import { useApi, type Loaded } from "../hooks";
import { hashOf, type Address } from "../model/address";
import { titleOf, type Board, type Panel } from "../model/chart";
import { ActionButton } from "../parts/action";
import { DataTable } from "../parts/data_table";
import { Choice } from "../parts/fields";
import { Live, PageHead, Tabs } from "../parts/live";
import { MetricChart, metricsHash } from "../parts/metric_chart";
import { RangePicker, useRange } from "../parts/range_picker";
import { WithChanges } from "../parts/timeline";

export const kMetricsRange = "15m";
const kRefreshMs = 5000;
const kTabs = { Browse: "#/metrics", PromQL: "#/metrics?query=", Boards: "#/boards" };

interface Boards {
  directory: string;
  boards: Board[];
}

function useBoards(): Loaded<Boards> {
  return useApi<Boards>("/api/boards", kRefreshMs);
}

function boardPath(name: string): string {
  return `/api/boards/${encodeURIComponent(name)}`;
}

export function MetricsTabs({ current }: { current: keyof typeof kTabs }) {
  return <Tabs label="Views of the metrics" tabs={Object.entries(kTabs).map(([text, hash]) => ({ text, hash, current: text === current }))} />;
}

export function BoardsPage({ address }: { address: Address }) {
  const [name] = address.path;
  const loaded = useBoards();
  const board = loaded.data?.boards.find((one) => one.name === name);
  const actions = board && (
    <>
      <ActionButton
        path={`${boardPath(board.name)}/delete`}
        body={{ revision: board.revision }}
        label="Delete"
        subject={`the board ${board.title}`}
        confirm={`This deletes the file ${board.name}.json.`}
        danger
        onDone={() => {
          loaded.reload();
          location.hash = kTabs.Boards;
        }}
      />
      <RangePicker fallback={kMetricsRange} />
    </>
  );
  return (
    <>
      <PageHead title={board?.title ?? "Metrics"} actions={actions} />
      <MetricsTabs current="Boards" />
      <Live loaded={loaded} what="boards" part="boards">
        {(data) => (board === undefined ? <BoardList {...data} missing={name} /> : <Charts board={board} reload={loaded.reload} />)}
      </Live>
    </>
  );
}

function BoardList({ directory, boards, missing }: Boards & { missing: string | undefined }) {
  return (
    <div class="stack">
      {missing !== undefined && <p class="stale">There is no board {missing}.</p>}
      <DataTable
        label="Boards"
        rows={boards}
        rowKey={({ name }) => name}
        empty="No boards yet. Plot a metric, and add it to a new board."
        columns={[
          { title: "Board", cell: ({ name, title }) => <a href={hashOf(["boards", name])}>{title}</a> },
          { title: "Charts", minor: true, cell: ({ panels, error }) => (error === undefined ? panels.map(titleOf).join(", ") : <span class="wrong">{error}</span>) },
        ]}
      />
      {directory !== "" && (
        <p class="chart-note">
          Each board is a file in <code>{directory}</code>, which you can edit and commit.
        </p>
      )}
    </div>
  );
}

function Charts({ board: { name, title, panels, revision, error }, reload }: { board: Board; reload: () => void }) {
  const range = useRange(kMetricsRange);
  if (error !== undefined) return <p class="failure">{error}</p>;
  if (panels.length === 0) return <p class="empty">This board has no charts. Plot a metric, and add it.</p>;
  const actionsOf = (panel: Panel) => (
    <span class="actions">
      <a href={metricsHash(panel)} aria-label={`Explore ${titleOf(panel)}`}>
        Explore
      </a>
      <ActionButton
        path={boardPath(name)}
        body={{ title, revision, panels: panels.filter((other) => other !== panel) }}
        label="Remove"
        subject={titleOf(panel)}
        confirm={`This changes the file ${name}.json.`}
        onDone={reload}
      />
    </span>
  );
  return (
    <WithChanges range={range}>
      <div class="charts board">
        {panels.map((panel, index) => (
          <MetricChart key={`${index} ${JSON.stringify(panel)}`} panel={panel} range={range} actions={actionsOf(panel)} />
        ))}
      </div>
    </WithChanges>
  );
}

export function AddToBoard({ panel }: { panel: Panel }) {
  const boards = useBoards().data?.boards.filter(({ error }) => error === undefined) ?? [];
  const [chosen, setChosen] = useState<string | null>(null);
  const [boardTitle, setBoardTitle] = useState("");
  const [title, setTitle] = useState("");
  const existing = chosen === null ? boards[0] : boards.find(({ name }) => name === chosen);
  const newName = boardTitle.toLowerCase().match(/[a-z0-9]+/g)?.join("-").slice(0, 64) ?? `board-${boards.length + 1}`;
  const board = existing ?? { name: newName, title: boardTitle, panels: [], revision: "" };
  const field = (label: string, value: string, set: (value: string) => void, placeholder?: string) => (
    <label class="field">
      <span>{label}</span>
      <input name={label} value={value} required={placeholder === undefined} placeholder={placeholder} onInput={(event) => set(event.currentTarget.value)} />
    </label>
  );
  const names = Object.fromEntries(boards.map((one) => [one.name, one.title]));
  const fields = (
    <div class="stack dialog-fields">
      <Choice label="Board" value={existing?.name ?? ""} all="A new board" options={Object.keys(names)} names={names} onChange={setChosen} />
      {existing === undefined && field("Title of the board", boardTitle, setBoardTitle)}
      {field("Title of the chart", title, setTitle, titleOf(panel))}
    </div>
  );
  return (
    <ActionButton
      path={boardPath(board.name)}
      body={{ title: board.title, revision: board.revision, panels: [...board.panels, { title: title || undefined, ...panel }] }}
      label="Add to a board"
      confirm={fields}
      onDone={() => (location.hash = hashOf(["boards", board.name]))}
    />
  );
}
