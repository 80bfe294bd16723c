// SPDX-License-Identifier: Apache-2.0
import { useMemo, useState } from "preact/hooks";
import { fetchServices } from "../api";
import { useNow, usePolled } from "../hooks";
import { plural } from "../model/format";
import { steadily } from "../model/poller";
import { kDefaultQuery, tracesHash, type Query } from "../model/route";
import { kNewestFirst, requestsPath, sortSummaries, summariesOf, type Order, type RequestPage } from "../model/summary";
import { withRange } from "../model/time_range";
import { serviceColors } from "../parts/colors";
import { DurationPlot } from "../parts/duration_plot";
import { Live, PageHead } from "../parts/live";
import { Notice } from "../parts/notice";
import { MorePages, usePages } from "../parts/paging";
import { RangePicker, useRange } from "../parts/range_picker";
import { SearchForm } from "../parts/search_form";
import { Time } from "../parts/small";
import { TraceTable } from "../parts/trace_table";

const kServicesRefreshMs = 10_000;
const kLiveRefreshMs = 2000;
const kDefaultRange = "1h";

export function TracesPage({ query }: { query: Query }) {
  const range = useRange(kDefaultRange);
  const [live, setLive] = useState(false);
  const [order, setOrder] = useState<Order>(kNewestFirst);
  const services = usePolled("services", fetchServices, steadily(kServicesRefreshMs));
  const isStoreEmpty = services.data?.length === 0;
  const found = usePages<RequestPage>(requestsPath(query, range), { live: live || isStoreEmpty, refreshMs: kLiveRefreshMs });
  const search = (next: Query) => {
    const hash = tracesHash(next);
    if (hash === tracesHash(query)) found.reload();
    else location.hash = hash;
  };
  const isEmpty = (pages: RequestPage[]) => pages.every(({ requests }) => requests.length === 0);
  const none = (pages: RequestPage[]) => (isStoreEmpty ? <NoSpans /> : <NoMatch query={query} last={pages.at(-1)} />);
  if (found.data === null && found.error?.failure === "not_found") return <NoList />;
  return (
    <>
      <PageHead title="Traces" actions={<RangePicker fallback={kDefaultRange} />} />
      <SearchForm query={query} services={services.data ?? []} onSearch={search} live={live} onLive={setLive} busy={found.loading} />
      <Live loaded={found} what="traces" part="trace store">
        {(pages) => (isEmpty(pages) ? none(pages) : <Results pages={pages} query={query} order={order} onOrder={setOrder} />)}
      </Live>
      <MorePages pages={found} label="Older traces" onAdd={() => setLive(false)} />
    </>
  );
}

interface ResultsProps {
  pages: RequestPage[];
  query: Query;
  order: Order;
  onOrder: (order: Order) => void;
}

function Results({ pages, query, order, onOrder }: ResultsProps) {
  const now = useNow();
  const summaries = useMemo(() => summariesOf(pages), [pages]);
  const colors = serviceColors.assign(summaries.flatMap((summary) => summary.services.map(({ service }) => service)));
  const searchedBackTo = pages.at(-1)?.searched_back_to;
  return (
    <>
      <p class="totals" role="status">
        {plural(summaries.length, query.internal ? "trace" : "request")}
        {searchedBackTo !== undefined && (
          <>
            {" "}
            since <Time at={searchedBackTo} />
          </>
        )}
      </p>
      <DurationPlot summaries={summaries} colors={colors} />
      <TraceTable summaries={sortSummaries(summaries, order)} order={order} onOrder={onOrder} colors={colors} now={now} />
    </>
  );
}

function NoList() {
  return (
    <Notice title="This trace store has no list of requests" level="h1">
      <p>
        The list needs <code>/api/requests</code>, which Skerry's collector serves and Jaeger does not. A trace ID in the
        search box still opens its waterfall.
      </p>
    </Notice>
  );
}

function NoSpans() {
  return (
    <Notice title="No spans received yet">
      <p>
        Every request through the gateway creates a trace. Send one from the <a href="#/api">API page</a>, or with curl:
      </p>
      <pre>curl -i http://127.0.0.1:8080/api/users/u1</pre>
      <p>
        The gateway's address is in the output line that starts with <code>ready</code>. Paste the{" "}
        <code>x-trace-id</code> response header into the field at the top to open the trace.
      </p>
    </Notice>
  );
}

function NoMatch({ query, last }: { query: Query; last: RequestPage | undefined }) {
  const week = withRange(tracesHash(query), { since: "7d" });
  const wide = { ...kDefaultQuery, service: query.service };
  return (
    <Notice title="No matching traces">
      <p>
        No {query.internal ? "traces" : "requests"} of {query.service === "" ? "any service" : <strong>{query.service}</strong>}{" "}
        {last?.searched_back_to === undefined ? (
          "in this time range match this search."
        ) : (
          <>
            since <Time at={last.searched_back_to} /> match this search. Older traces have not been searched yet.
          </>
        )}
      </p>
      <p class="choices">
        {!query.internal && <a href={tracesHash({ ...query, internal: true })}>Include internal traces</a>}
        {location.hash !== week && <a href={week}>Search the last 7 days</a>}
        {tracesHash(query) !== tracesHash(wide) && <a href={tracesHash(wide)}>Clear filters</a>}
      </p>
    </Notice>
  );
}
