// SPDX-License-Identifier: Apache-2.0
//
// One profile or comparison: its total, the top functions and the flame graph, with one search for both.
import { useState } from "preact/hooks";
import { shortName } from "../model/flame";
import { formatAmount, formatChange, formatShare, matchesSearch, placeOf, type ProfileReport, type TopFunction } from "../model/profiles";
import { DataTable, type Column } from "./data_table";
import { FlameGraph } from "./flame_graph";
import { Card } from "./live";

const kFirstFunctions = 5;

export function ProfileView({ report }: { report: ProfileReport }) {
  const [search, setSearch] = useState("");
  const [showsAll, setShowsAll] = useState(false);
  const { unit } = report;
  const isComparison = typeof report.base_total === "number";
  const change = ({ self, base_self }: TopFunction) => (
    <span class={self > (base_self ?? 0) ? "profile-more" : ""}>{formatChange(self, base_self ?? 0, unit)}</span>
  );
  const place = (one: TopFunction) => {
    const text = one.called_from ? `from ${shortName(one.called_from.name)} at ${placeOf(one.called_from)}` : placeOf(one);
    return text === "" ? null : <span title={placeOf(one, true)}>{text}</span>;
  };
  const columns: Column<TopFunction>[] = [
    {
      title: "Function",
      cell: ({ name }) => (
        <button type="button" class="profile-function" aria-pressed={search === name} title="Mark in the flame graph" onClick={() => setSearch(search === name ? "" : name)}>
          {name}
        </button>
      ),
    },
    { title: "Own", numeric: true, minor: isComparison, cell: ({ self }) => formatAmount(self, unit) },
    isComparison ? { title: "Change", numeric: true, cell: change } : { title: "Share", numeric: true, minor: true, cell: ({ self }) => formatShare(self, report.total) },
    { title: "With callees", numeric: true, minor: true, cell: ({ total }) => formatAmount(total, unit) },
    { title: "Place", minor: true, cell: place },
    { title: "Mostly for", minor: true, cell: ({ route }) => route },
  ];
  // A name that was clicked in the table leaves the table as it is.
  const filters = search.trim() !== "" && !report.top.some(({ name }) => name === search);
  const rows = filters ? report.top.filter((one) => matchesSearch(one, search)) : report.top;
  const more = rows.length > kFirstFunctions && (
    <button type="button" class="quiet" onClick={() => setShowsAll(!showsAll)}>
      {showsAll ? "Show fewer" : `Show ${rows.length}`}
    </button>
  );
  const searchBox = (
    <input type="search" aria-label="Find a function or file" placeholder="Find a function or file" value={search} onInput={(event) => setSearch(event.currentTarget.value)} />
  );
  return (
    <div class="stack profile">
      <Card title={isComparison ? "Largest changes" : "Top functions"} actions={more}>
        <DataTable
          label="Top functions"
          columns={columns}
          rows={showsAll ? rows : rows.slice(0, kFirstFunctions)}
          rowKey={({ name, file }) => `${name} ${file}`}
          empty="None of the top functions matches."
        />
      </Card>
      <Card title="Flame graph" actions={searchBox}>
        <FlameGraph report={report} search={search} />
      </Card>
    </div>
  );
}
