// SPDX-License-Identifier: Apache-2.0
import { useState } from "preact/hooks";
import { useApi } from "../hooks";
import type { Change } from "../model/overview";
import { DataTable } from "../parts/data_table";
import { Live, PageHead } from "../parts/live";
import { Status, Time } from "../parts/small";

/** All that the server keeps. */
const kMaxChanges = 10_000;
const kRefreshMs = 5000;

export function ChangesPage() {
  const loaded = useApi<{ changes: Change[] }>(`/api/changes?limit=${kMaxChanges}`, kRefreshMs);
  const [filter, setFilter] = useState("");
  const matches = ({ actor, what, error }: Change) =>
    `${actor} ${what} ${error ?? ""}`.toLowerCase().includes(filter.trim().toLowerCase());
  return (
    <>
      <PageHead title="Changes">Who changed what through the dashboard and its API, newest first</PageHead>
      <div class="toolbar">
        <input
          type="search"
          aria-label="Filter changes"
          placeholder="Filter by person or text"
          value={filter}
          onInput={(event) => setFilter(event.currentTarget.value)}
        />
      </div>
      <Live loaded={loaded} what="changes" part="change log">
        {({ changes }) => (
          <DataTable
            label="Changes"
            rows={changes.map((change, index) => ({ ...change, number: changes.length - index })).filter(matches)}
            rowKey={({ number }) => String(number)}
            empty={changes.length === 0 ? "Nothing has been changed yet." : "No change matches the filter."}
            columns={[
              { title: "What", cell: ({ what, request }) => <span title={request}>{what}</span> },
              { title: "Time", cell: ({ time }) => <Time at={time} /> },
              { title: "Who", minor: true, cell: ({ actor, address }) => `${actor}, from ${address}` },
              {
                title: "Result",
                minor: true,
                cell: ({ error }) =>
                  error === undefined ? <Status tone="good">done</Status> : <Status tone="bad">failed: {error}</Status>,
              },
            ]}
          />
        )}
      </Live>
    </>
  );
}
