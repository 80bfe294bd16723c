// SPDX-License-Identifier: Apache-2.0
//
// A table that fits a phone and stays fast with many rows.
//
//   <DataTable label="Topics" rows={topics} rowKey={(topic) => topic.name} empty="No topics yet." columns={[
//     { title: "Name", cell: (topic) => <a href={hashOf(["events", topic.name])}>{topic.name}</a> },
//     { title: "Partitions", numeric: true, minor: true, cell: (topic) => topic.partitions },
//   ]} />
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";

/** Rows are rendered in steps of this many. */
const kRowsPerStep = 200;

export interface Column<Row> {
  title: string;
  cell: (row: Row) => ComponentChildren;
  numeric?: boolean;
  /** On a phone, the cell moves to a line of its own below the other cells, with its title. */
  minor?: boolean;
}

interface DataTableProps<Row> {
  label: string;
  columns: Column<Row>[];
  rows: Row[];
  rowKey: (row: Row) => string;
  /** Shown instead of a table without rows. */
  empty: ComponentChildren;
}

function classOf<Row>(column: Column<Row>): string {
  return `${column.numeric ? "numeric" : ""} ${column.minor ? "minor" : ""}`;
}

export function DataTable<Row>({ label, columns, rows, rowKey, empty }: DataTableProps<Row>) {
  const [shown, setShown] = useState(kRowsPerStep);
  if (rows.length === 0) return <p class="empty">{empty}</p>;
  return (
    <div class="table-frame">
      <table class="data" aria-label={label}>
        <thead>
          <tr>
            {columns.map((column) => (
              <th key={column.title} scope="col" class={classOf(column)}>
                {column.title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, shown).map((row) => (
            <tr key={rowKey(row)}>
              {columns.map((column) => (
                <td key={column.title} class={classOf(column)} data-title={column.title}>
                  {column.cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > shown && (
        <button type="button" class="quiet more" onClick={() => setShown(shown + kRowsPerStep)}>
          Show more ({(rows.length - shown).toLocaleString("en")} left)
        </button>
      )}
    </div>
  );
}
