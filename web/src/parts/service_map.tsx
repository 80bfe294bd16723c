// SPDX-License-Identifier: Apache-2.0
//
// Who calls whom, how often and how slowly. Pointing at a box highlights its calls, and a click shows only those.
//
//   <ServiceMapView map={map} overview={overview} origins={["database/orders"]} victims={["service/order"]} />
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { useRangeApi, type Loaded } from "../hooks";
import { hashOf } from "../model/address";
import { formatEstimate } from "../model/chart";
import { formatNumber, plural } from "../model/format";
import { layOut } from "../model/map_layout";
import { busiestPart, foldDatabases, isSlow, mainCalls, neighbourhood, withNodes } from "../model/map_view";
import type { MapEdge, Overview, ServiceMap } from "../model/overview";
import { periodOf, type TimeRange } from "../model/time_range";
import "../style/map.css";
import { DataTable } from "./data_table";
import { extraLinesOf, failedShare, MapBox, toneOf, type Role } from "./map_box";
import { Status } from "./small";

const kMaxDrawnNodes = 80;
/** With more arrows than this, the map starts with the main ones. */
const kMaxArrows = 24;
const kMaxQuietServices = 40;
/** The map shrinks this far to fit its frame, and then scrolls. */
const kSmallestFit = 0.8;
const kZooms = [0.4, 0.6, 0.8, 1, 1.25, 1.5];
const kLongestMinutes = 7 * 24 * 60;

/** The map of a range, or of its last week. */
export function useServiceMap(range: TimeRange): Loaded<ServiceMap> {
  const { from, to } = periodOf(range);
  const minutes = Math.min(kLongestMinutes, Math.ceil((to - from) / 60_000));
  // Without `minutes`, the server covers at most an hour.
  return useRangeApi<ServiceMap>("/api/map", { minutes }, minutes < kLongestMinutes ? range : "since" in range ? { since: "7d" } : { from: to - 60_000 * minutes, to });
}

interface ServiceMapProps {
  map: ServiceMap;
  overview: Overview;
  /** The IDs of the nodes where incidents began, and of those that suffer from them. */
  origins?: string[];
  victims?: string[];
}

export function ServiceMapView({ map: measured, overview, origins = [], victims = [] }: ServiceMapProps) {
  const [allNodes, setAllNodes] = useState(false);
  const [allCalls, setAllCalls] = useState(false);
  const [chosen, setChosen] = useState<string | null>(null);
  const [zoom, setZoom] = useState<number | null>(null);
  // A phone has room for only two of its columns.
  const [asTable, setAsTable] = useState(() => matchMedia("(max-width: 700px)").matches);
  const roles = new Map([...victims.map((id): [string, Role] => [id, "victim"]), ...origins.map((id): [string, Role] => [id, "origin"])]);
  const { map, focus, nodes, drawn } = useMemo(() => {
    const map = withNodes(measured, [...roles.keys()]);
    const notable = new Set([...roles.keys(), ...map.nodes.filter((node) => isSlow(node) || node.error_rate > 0).map(({ id }) => id)]);
    const focus = map.nodes.find(({ id }) => id === chosen);
    const folded = foldDatabases(map, notable);
    const nodes = focus ? neighbourhood(map, focus.id) : allNodes ? folded : busiestPart(folded, kMaxDrawnNodes, notable);
    const drawn = focus || allCalls || nodes.edges.length <= kMaxArrows ? nodes : mainCalls(nodes, notable);
    return { map, focus, nodes: { all: folded.nodes.length, calls: nodes.edges.length }, drawn };
  }, [measured, JSON.stringify([...roles]), chosen, allNodes, allCalls]);
  const quiet = overview.services.filter(({ name }) => !map.nodes.some(({ id }) => id === `service/${name}`));
  const toggle = (text: string, onClick: () => void) => (
    <button type="button" class="quiet" onClick={onClick}>
      {text}
    </button>
  );
  const isWhole = !asTable && focus === undefined;
  return (
    <>
      {focus !== undefined && !asTable && (
        <p class="map-notes map-focus">
          <span>
            The calls of <strong>{focus.name}</strong>
          </span>
          {toggle("Show the whole map", () => setChosen(null))}
        </p>
      )}
      {map.nodes.length === 0 ? (
        <p class="empty">No calls in this time. They appear here about 15 seconds after they are made.</p>
      ) : asTable ? (
        <CallTable map={map} roles={roles} />
      ) : (
        <Drawing {...{ overview, roles, zoom }} map={drawn} focus={focus?.id} onZoom={setZoom} onFocus={(id) => setChosen(id === focus?.id ? null : id)} />
      )}
      {map.nodes.length > 0 && (
        <p class="map-notes">
          {!asTable && <Legend edges={drawn.edges} />}
          {isWhole && nodes.all > kMaxDrawnNodes && toggle(allNodes ? `Show the busiest ${kMaxDrawnNodes}` : `Show all ${nodes.all}`, () => setAllNodes(!allNodes))}
          {isWhole &&
            (allCalls || drawn.edges.length < nodes.calls) &&
            toggle(allCalls ? "Show the main calls" : `Show ${plural(nodes.calls - drawn.edges.length, "more call")}`, () => setAllCalls(!allCalls))}
          {toggle(asTable ? "Show as a map" : "Show as a table", () => setAsTable(!asTable))}
        </p>
      )}
      {quiet.length > 0 && (
        <p class="map-notes">
          <span>Without calls:</span>
          {quiet.slice(0, kMaxQuietServices).map((service) => (
            <Status key={service.name} tone={toneOf(service, overview)}>
              <a href={hashOf(["services", service.name])}>{service.name}</a>
              {service.state !== "ready" && ` (${service.state})`}
            </Status>
          ))}
          {quiet.length > kMaxQuietServices && <a href="#/services">and {quiet.length - kMaxQuietServices} more</a>}
        </p>
      )}
    </>
  );
}

interface DrawingProps {
  map: ServiceMap;
  overview: Overview;
  roles: Map<string, Role>;
  focus: string | undefined;
  /** Null fits the frame. */
  zoom: number | null;
  onZoom: (zoom: number | null) => void;
  onFocus: (id: string) => void;
}

function Drawing({ map, overview, roles, focus, zoom, onZoom, onFocus }: DrawingProps) {
  const frame = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  const [pointed, setPointed] = useState<string | null>(null);
  useLayoutEffect(() => {
    const measure = () => setWidth(frame.current?.clientWidth ?? 0);
    const observer = new ResizeObserver(measure);
    observer.observe(frame.current!);
    measure();
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(() => {
    setPointed(null);
    if (focus !== undefined) frame.current?.querySelector('[aria-pressed="true"]')?.scrollIntoView({ block: "nearest", inline: "nearest" });
  }, [focus]);
  const layout = useMemo(() => layOut(map, { width, focus, extraLines: (node) => extraLinesOf(node, roles.get(node.id)) }), [map, width]);
  const scale = zoom ?? Math.min(1, Math.max(kSmallestFit, (width - 1) / layout.width));
  const slow = new Set(map.nodes.filter(isSlow).map(({ id }) => id));
  const names = new Map(map.nodes.map(({ id, name }) => [id, name]));
  const classOf = ({ from, to, events, cycle, error_rate }: MapEdge) =>
    [events && "map-events", slow.has(to) && (slow.has(from) || !events) && "map-waiting", cycle && "map-cycle", error_rate > 0 && "map-failing"].filter(Boolean).join(" ");
  const isFaded = ({ from, to }: MapEdge) => pointed !== null && from !== pointed && to !== pointed;
  const zoomButton = (label: string, sign: string, to: number | undefined) => (
    <button type="button" aria-label={label} title={label} disabled={to === undefined} onClick={() => onZoom(to!)}>
      {sign}
    </button>
  );
  return (
    <div class="map-view">
      <div class="map-zoom" role="group" aria-label="Size of the map">
        {zoom !== null && (
          <button type="button" class="quiet" onClick={() => onZoom(null)}>
            Fit
          </button>
        )}
        {zoomButton("Smaller map", "−", kZooms.filter((step) => step < scale).at(-1))}
        {zoomButton("Larger map", "+", kZooms.find((step) => step > scale))}
      </div>
      <div class="map-frame" ref={frame}>
        <div class="map" role="group" aria-label="Service map" style={{ width: `${layout.width}px`, height: `${layout.height}px`, zoom: String(scale) }}>
          <svg width={layout.width} height={layout.height}>
            <marker id="map-arrow" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="7" markerHeight="7" markerUnits="userSpaceOnUse" orient="auto">
              <path d="M0 0 8 4 0 8z" />
            </marker>
            {layout.edges.map(({ edge, path }) => (
              <path key={edgeKey(edge)} class={`map-edge ${classOf(edge)} ${isFaded(edge) ? "map-faded" : ""}`} d={path} marker-end="url(#map-arrow)">
                <title>{`${names.get(edge.from)} → ${names.get(edge.to)}: ${edgeText(edge)}`}</title>
              </path>
            ))}
            {layout.edges.map(
              ({ edge, label }) =>
                label && (
                  <text key={edgeKey(edge)} class={`map-label ${classOf(edge)}`} x={label.x} y={label.y} text-anchor={label.anchor}>
                    {edgeText(edge)}
                  </text>
                ),
            )}
          </svg>
          {layout.nodes.map((placed) => (
            <MapBox key={placed.node.id} {...placed} {...{ overview, onFocus }} role={roles.get(placed.node.id)} focused={placed.node.id === focus} onPoint={setPointed} />
          ))}
        </div>
      </div>
    </div>
  );
}

function edgeKey({ from, to, events }: MapEdge): string {
  return JSON.stringify([from, to, events]);
}

function edgeText(edge: MapEdge): string {
  return `${edge.cycle ? "↻ " : ""}${formatNumber(edge.rate)}/s${edge.error_rate > 0 ? ` · ${failedShare(edge)} fail` : ""}`;
}

function Legend({ edges }: { edges: MapEdge[] }) {
  const cycles = edges.filter(({ cycle }) => cycle).length;
  return (
    <>
      <span>Bars: p99, from 1 ms to 10 s</span>
      {edges.some(({ events }) => events) && <span>Dashed: events</span>}
      {cycles > 0 && <span class="map-cycle">↻ {plural(cycles, "call")} in a cycle</span>}
    </>
  );
}

function CallTable({ map, roles }: { map: ServiceMap; roles: Map<string, Role> }) {
  const nodes = new Map(map.nodes.map((node) => [node.id, node]));
  const name = (id: string) => `${nodes.get(id)?.name}${roles.get(id) === "origin" ? " (origin)" : ""}`;
  const note = ({ events, cycle }: MapEdge) => (cycle ? " (in a cycle)" : events ? " (events)" : "");
  const latency = ({ to }: MapEdge) => {
    const callee = nodes.get(to)!;
    return callee.p99_seconds === undefined ? null : `${formatEstimate(callee.p99_seconds)}${isSlow(callee) ? ", slow" : ""}`;
  };
  return (
    <DataTable
      label="Calls"
      rows={map.edges}
      rowKey={edgeKey}
      empty="No calls in this time."
      columns={[
        { title: "Call", cell: (edge) => `${name(edge.from)} → ${name(edge.to)}${note(edge)}` },
        { title: "Per second", numeric: true, cell: ({ rate }) => formatNumber(rate) },
        { title: "Failing", numeric: true, cell: (edge) => (edge.error_rate > 0 ? failedShare(edge) : "–") },
        { title: "p99 of the callee", numeric: true, minor: true, cell: latency },
      ]}
    />
  );
}
