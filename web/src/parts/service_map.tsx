// SPDX-License-Identifier: Apache-2.0
import { useMemo, useState } from "preact/hooks";
import { hashOf } from "../model/address";
import { formatEstimate } from "../model/chart";
import { formatNumber, plural } from "../model/format";
import { busiestPart, kNodeHeight, kNodeWidth, layOut, type PlacedEdge, type PlacedNode } from "../model/map_layout";
import type { MapEdge, MapNode, Overview, ServiceMap, ServiceSummary } from "../model/overview";
import { DataTable } from "./data_table";
import { Status, type Tone } from "./small";

const kMaxDrawnNodes = 40;
const kMaxNameCharacters = 14;

function toneOf(service: ServiceSummary | undefined, overview: Overview): Tone {
  if (service === undefined || service.state === "idle") return "quiet";
  if (service.healthy) return "good";
  const isBad = overview.problems.some((problem) => problem.service === service.name && problem.severity !== "warning");
  return isBad ? "bad" : "warn";
}

function latencyOf(node: MapNode | undefined): string | null {
  return node?.p99_seconds === undefined ? null : formatEstimate(node.p99_seconds);
}

function failedShare({ rate, error_rate }: MapEdge): string {
  return `${Math.max(1, Math.round((100 * error_rate) / rate))} %`;
}

export function ServiceMapView({ map, overview }: { map: ServiceMap; overview: Overview }) {
  const [whole, setWhole] = useState(false);
  // A phone has room for only two of its columns.
  const [asTable, setAsTable] = useState(() => matchMedia("(max-width: 700px)").matches);
  const layout = useMemo(() => layOut(whole ? map : busiestPart(map, kMaxDrawnNodes)), [map, whole]);
  const services = new Map(overview.services.map((service) => [service.name, service]));
  const drawn = new Set(map.nodes.filter(({ kind }) => kind === "service").map(({ name }) => name));
  const quiet = overview.services.filter(({ name }) => !drawn.has(name));
  return (
    <>
      {map.edges.length === 0 ? (
        <p class="empty">No calls in this time. They appear here about 15 seconds after they are made.</p>
      ) : asTable ? (
        <CallTable map={map} />
      ) : (
        <div class="map-frame">
          <svg
            class="map"
            role="group"
            aria-label="Service map"
            viewBox={`0 0 ${layout.width} ${layout.height}`}
            style={{ maxWidth: layout.width, minWidth: 0.66 * layout.width }}
          >
            <marker id="map-arrow" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="8" markerHeight="8" markerUnits="userSpaceOnUse" orient="auto">
              <path d="M0 0 8 4 0 8z" />
            </marker>
            {layout.edges.map(({ edge, path }) => (
              <path key={path} class={`map-edge ${edgeClass(edge)}`} d={path} marker-end="url(#map-arrow)" />
            ))}
            {layout.edges.map((placed) => (
              <EdgeLabel key={placed.path} {...placed} />
            ))}
            {layout.nodes.map((placed) => (
              <Box key={placed.node.id} {...placed} service={services.get(placed.node.name)} overview={overview} />
            ))}
          </svg>
        </div>
      )}
      {map.edges.length > 0 && (
        <p class="map-notes">
          <Legend edges={map.edges} />
          {map.nodes.length > kMaxDrawnNodes && !asTable && (
            <button type="button" class="quiet" onClick={() => setWhole(!whole)}>
              {whole ? `Show the busiest ${kMaxDrawnNodes}` : `Show all ${map.nodes.length}`}
            </button>
          )}
          <button type="button" class="quiet" onClick={() => setAsTable(!asTable)}>
            {asTable ? "Show as a map" : "Show as a table"}
          </button>
        </p>
      )}
      {quiet.length > 0 && (
        <p class="map-notes">
          <span>Without calls:</span>
          {quiet.slice(0, kMaxDrawnNodes).map((service) => (
            <Status key={service.name} tone={toneOf(service, overview)}>
              <a href={hashOf(["services", service.name])}>{service.name}</a>
              {service.state !== "ready" && ` (${service.state})`}
            </Status>
          ))}
          {quiet.length > kMaxDrawnNodes && <a href="#/services">and {quiet.length - kMaxDrawnNodes} more</a>}
        </p>
      )}
    </>
  );
}

function edgeClass({ events, cycle, error_rate }: MapEdge): string {
  return `${events ? "map-events" : ""} ${cycle ? "map-cycle" : ""} ${error_rate > 0 ? "map-failing" : ""}`;
}

function EdgeLabel({ edge, labelX, labelY }: PlacedEdge) {
  return (
    <text class={`map-label ${edgeClass(edge)}`} x={labelX} y={labelY}>
      {edge.cycle && "↻ "}
      {formatNumber(edge.rate)}/s{edge.error_rate > 0 && ` · ${failedShare(edge)}`}
    </text>
  );
}

function Box({ node, left, top, service, overview }: PlacedNode & { service?: ServiceSummary; overview: Overview }) {
  const isService = node.kind === "service";
  const state = !isService ? node.kind : service === undefined || service.healthy ? service?.state : "has a problem";
  const description = state === undefined ? node.name : `${node.name}: ${state}`;
  const latency = latencyOf(node);
  const box = (
    <g class={`map-node map-${node.kind} status-${toneOf(isService ? service : undefined, overview)}`} transform={`translate(${left} ${top})`}>
      <title>{description}</title>
      <rect width={kNodeWidth} height={kNodeHeight} rx={isService ? 6 : kNodeHeight / 2} />
      {isService && <circle cx="13" cy={kNodeHeight / 2} r="4.5" />}
      <text x={isService ? 24 : 14} y={kNodeHeight / 2 + (latency === null ? 4.5 : -2.5)}>
        {node.name.length > kMaxNameCharacters ? `${node.name.slice(0, kMaxNameCharacters - 1)}…` : node.name}
      </text>
      {latency !== null && (
        <text class="map-latency" x={isService ? 24 : 14} y={kNodeHeight / 2 + 13}>
          p99 {latency}
        </text>
      )}
    </g>
  );
  if (!isService) return box;
  // A program that only sends spans has no page of its own.
  const link = service === undefined ? hashOf(["traces"], { service: node.name }) : hashOf(["services", node.name]);
  return (
    <a href={link} aria-label={description}>
      {box}
    </a>
  );
}

function Legend({ edges }: { edges: MapEdge[] }) {
  const cycles = edges.filter(({ cycle }) => cycle).length;
  return (
    <>
      {edges.some(({ error_rate }) => error_rate > 0) && <span class="map-failing">Red: the share that fails</span>}
      {cycles > 0 && <span class="map-cycle">↻ {plural(cycles, "call")} in a cycle</span>}
      {edges.some(({ events }) => events) && <span>Dashed: events</span>}
    </>
  );
}

function CallTable({ map }: { map: ServiceMap }) {
  const names = new Map(map.nodes.map(({ id, name }) => [id, name]));
  const note = ({ events, cycle }: MapEdge) => (cycle ? " (in a cycle)" : events ? " (events)" : "");
  return (
    <DataTable
      label="Calls"
      rows={map.edges}
      rowKey={({ from, to, events }) => JSON.stringify([from, to, events])}
      empty=""
      columns={[
        { title: "Call", cell: (edge) => `${names.get(edge.from)} → ${names.get(edge.to)}${note(edge)}` },
        { title: "Per second", numeric: true, cell: ({ rate }) => formatNumber(rate) },
        { title: "Failing", numeric: true, cell: (edge) => (edge.error_rate > 0 ? failedShare(edge) : "–") },
        { title: "p99 of the callee", numeric: true, minor: true, cell: ({ to }) => latencyOf(map.nodes.find(({ id }) => id === to)) },
      ]}
    />
  );
}
