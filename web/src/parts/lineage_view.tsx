// SPDX-License-Identifier: Apache-2.0
//
// The events of a trace: the graph of which caused which, what is known of the one that is open, and all of them as a
// table, which says the same to whoever cannot use the picture.
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { fetchLineage, getAs, type ApiError } from "../api";
import { replaceAddress, usePolled } from "../hooks";
import { ColorBook } from "../model/color";
import { plural } from "../model/format";
import type { Lineage } from "../model/lineage";
import { findEvents } from "../model/lineage_find";
import { buildLineageGraph, graphFigures, unhandledWord, type EventNode, type LineageGraph } from "../model/lineage_graph";
import { steadily, type Polled } from "../model/poller";
import { eventsHash } from "../model/route";
import { kSettleMs, settleDelay } from "../model/settle";
import type { Subscribers } from "../model/subscribers";
import { serviceColors } from "./colors";
import { EventDetail } from "./event_detail";
import { EventGraph } from "./event_graph";
import { EventTable } from "./event_table";
import { ErrorMark } from "./icons";
import { Failed, Loading, Notice } from "./notice";
import { ServiceDot } from "./small";

/** When to read the lineage again, in milliseconds; null for not again. Times in milliseconds since the epoch. */
export function lineageDelay(state: Polled<Lineage, ApiError>, openedAt: number, now: number): number | null {
  const events = state.data?.events ?? [];
  // What has not been handled yet may still be; what is not there yet may still come.
  const ends = events.flatMap(({ published, handled }) => [
    published?.at ?? 0,
    ...handled.map(({ startedAt, duration }) => startedAt + duration),
  ]);
  const endedAt = events.length === 0 ? openedAt : Math.max(...ends) / 1000;
  return settleDelay(state.error, endedAt, openedAt, now);
}

export type ColorBy = "service" | "topic";

/** What the colour of an event stands for: who published it, or where to. */
export function colorName(node: EventNode, by: ColorBy): string {
  return by === "topic" ? node.event.topic : (node.event.published?.service ?? "");
}

const topicColors = new ColorBook(null);
const kSubscribersRefreshMs = 2000;

async function fetchSubscribers(signal: AbortSignal): Promise<Subscribers> {
  const [{ topics }, { groups }] = await Promise.all([
    getAs<Subscribers>("/api/events/topics", signal),
    getAs<Subscribers>("/api/events/groups", signal),
  ]);
  return { topics, groups, now: Date.now() };
}

function mayStillBeHandled(node: EventNode): boolean {
  return unhandledWord(node) !== "" && node.awaited !== "no subscriber" && !node.event.abandoned;
}

/** `opened` is the key of the event that the link names, or empty. */
export function LineageView({ id, openedAt, opened }: { id: string; openedAt: number; opened: string }) {
  const [again, setAgain] = useState(0);
  const loaded = usePolled(
    `${id} ${openedAt} ${again}`,
    (signal) => fetchLineage(id, signal),
    (state) => lineageDelay(state, openedAt, Date.now()),
  );
  const hasEvents = (loaded.data?.events.length ?? 0) > 0;
  const broker = usePolled(`${hasEvents}`, async (signal) => (hasEvents ? fetchSubscribers(signal) : null), steadily(kSubscribersRefreshMs));
  // Without the broker, the spans speak for themselves.
  const subscribers = broker.error === null ? broker.data : null;
  const graph = useMemo(() => (loaded.data === null ? null : buildLineageGraph(loaded.data, subscribers)), [loaded.data, subscribers]);
  // A handler's span arrives a little after its group has caught up.
  const watchUntil = useRef(0);
  useEffect(() => {
    if (subscribers !== null && graph?.nodes.some(mayStillBeHandled)) watchUntil.current = Date.now() + kSettleMs;
    if (Date.now() < watchUntil.current) loaded.reload();
  }, [subscribers]);
  if (graph !== null) return graph.nodes.length > 0 ? <Drawn graph={graph} opened={opened} /> : <NoEvents />;
  if (loaded.error === null) return <Loading what="events" />;
  if (loaded.error.failure !== "not_found") {
    return <Failed error={loaded.error} part="trace store" retry={() => setAgain(again + 1)} />;
  }
  return (
    <Notice title="Event lineage is not available">
      <p>
        This trace store does not support <code>/api/lineage</code>. The waterfall still shows the event spans.
      </p>
    </Notice>
  );
}

function NoEvents() {
  return (
    <Notice title="No events in this trace">
      <p>
        No events were published or handled, or their spans have not arrived yet. Events are detected from producer or
        consumer spans with the attribute <code>cloudevents.event_id</code> or <code>messaging.message.id</code>.
      </p>
    </Notice>
  );
}

/** Said above the graph, because the card in question is usually beyond its right edge. */
function Waiting({ nodes }: { nodes: EventNode[] }) {
  const [first, ...others] = nodes.filter(({ awaited }) => awaited.startsWith("waiting"));
  if (first === undefined) return null;
  return (
    <div class="remarks">
      <p>
        {first.name} is {first.awaited}
        {others.length > 0 && `, and ${plural(others.length, "other event")} too`}.
      </p>
    </div>
  );
}

function Drawn({ graph, opened }: { graph: LineageGraph; opened: string }) {
  const [colorBy, setColorBy] = useState<ColorBy>("service");
  const [open, setOpen] = useState(opened);
  const [query, setQuery] = useState("");
  const found = findEvents(graph.nodes, query);
  const names = colorBy === "service" ? graph.services : graph.topics;
  const colors = (colorBy === "service" ? serviceColors : topicColors).assign(names);
  const colorOf = (node: EventNode) => colors.get(colorName(node, colorBy));
  const node = graph.nodes.find(({ key }) => key === open) ?? null;
  const toggle = (wanted: EventNode) => {
    const next = wanted.key === open ? "" : wanted.key;
    setOpen(next);
    replaceAddress(eventsHash(graph.traceId, next));
  };
  return (
    <section class="lineage" aria-label="Events">
      <dl class="figures">
        {graphFigures(graph).map(({ name, value, bad }) => (
          <div key={name} class={bad ? "bad" : undefined}>
            <dt>{name}</dt>
            <dd>
              {bad && <ErrorMark />}
              {value}
            </dd>
          </div>
        ))}
      </dl>
      {graph.truncated && (
        <div class="remarks">
          <p>This view is incomplete: the number of events, attempts or linked traces exceeds the query limit.</p>
        </div>
      )}
      <Waiting nodes={graph.nodes} />
      <div class="toolbar legend">
        <label>
          Colour by{" "}
          <select value={colorBy} onChange={(event) => setColorBy(event.currentTarget.value as ColorBy)}>
            <option value="service">publisher</option>
            <option value="topic">topic</option>
          </select>
        </label>
        <ul>
          {[...new Set(graph.nodes.map((shown) => colorName(shown, colorBy)))].sort().map((name) => (
            <li key={name}>
              {name === "" ? <span class="service-dot unknown" aria-hidden="true" /> : <ServiceDot color={colors.get(name)} />}
              {name || "unknown"}
            </li>
          ))}
        </ul>
        <span class="spring" />
        <input
          type="search"
          aria-label="Find events by type, topic, key, service, group, outcome or error"
          placeholder="Find events: dead, parked, type"
          value={query}
          onInput={(event) => setQuery(event.currentTarget.value)}
        />
        <span class="found" role="status">
          {query.trim() !== "" && plural(found.length, "result")}
        </span>
        <a href={`/api/lineage/${graph.traceId}`}>JSON</a>
      </div>
      <EventGraph graph={graph} found={found} colorOf={colorOf} open={open} onToggle={toggle} />
      {node !== null && <EventDetail node={node} color={colorOf(node)} onGo={toggle} />}
      <EventTable nodes={found} colorOf={colorOf} open={open} onToggle={toggle} />
    </section>
  );
}
