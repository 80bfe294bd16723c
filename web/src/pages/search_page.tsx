// SPDX-License-Identifier: Apache-2.0
import { useEffect, useMemo } from "preact/hooks";
import { getAs } from "../api";
import { usePolled } from "../hooks";
import { hashOf, internalLink, parseAddress, withParams, type Address } from "../model/address";
import type { SearchResults } from "../model/overview";
import { DataTable } from "../parts/data_table";
import { Live, PageHead } from "../parts/live";
import { Notice } from "../parts/notice";

/** The spans of a request that has just ended take a few seconds to arrive. */
const kPatienceMs = 15_000;
const kRetryMs = 1500;

export function SearchPage({ address }: { address: Address }) {
  const text = address.params.get("q") ?? "";
  const openedAt = useMemo(() => Date.now(), [text]);
  const loaded = usePolled(
    text,
    (signal) => getAs<SearchResults>(withParams("/api/search", { q: text }), signal),
    ({ data, error }) => {
      if (error !== null) return error.failure === "refused" ? null : kRetryMs;
      return !data?.hits.some(({ exact }) => exact) && Date.now() - openedAt < kPatienceMs ? kRetryMs : null;
    },
  );
  const exact = loaded.data?.hits.filter((hit) => hit.exact) ?? [];
  const only = exact.length === 1 ? internalLink(exact[0]!.link) : undefined;
  useEffect(() => {
    // The user may have moved on since the result was drawn.
    if (only === undefined || parseAddress(location.hash).params.get("q") !== text) return;
    // Replaces the history entry, so that Back does not lead forward again.
    location.replace(only);
  }, [only]);
  return (
    <>
      <PageHead title="Search">{text}</PageHead>
      <Live loaded={loaded} what="results" part="search">
        {(results) => <Results results={results} text={text} />}
      </Live>
    </>
  );
}

function Results({ results: { hits, failures }, text }: { results: SearchResults; text: string }) {
  return (
    <>
      {failures.map((failure) => (
        <p key={failure} class="stale" role="alert">
          <strong>Incomplete:</strong> {failure}.
        </p>
      ))}
      {hits.length === 0 ? (
        <Notice title="Nothing found">
          <p>No trace, order, saga, event or service has this ID or name. Its trace may not have been sampled, or may have expired.</p>
          <p class="choices">
            <a href={hashOf(["logs"], { text })}>Search the logs for this text</a>
          </p>
        </Notice>
      ) : (
        <DataTable
          label="Results"
          rows={hits}
          rowKey={({ link }) => link}
          empty=""
          columns={[
            { title: "Result", cell: ({ link, title }) => <a href={internalLink(link)}>{title}</a> },
            { title: "Kind", cell: ({ kind }) => kind },
            { title: "Details", minor: true, cell: ({ detail }) => detail },
          ]}
        />
      )}
    </>
  );
}
