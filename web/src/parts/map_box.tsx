// SPDX-License-Identifier: Apache-2.0
//
// One node of the service map. Whatever its colour says, a word or the length of its bar says too.
import { hashOf } from "../model/address";
import { formatEstimate, formatValue } from "../model/chart";
import type { PlacedNode } from "../model/map_layout";
import { isSlow, latencyShare } from "../model/map_view";
import type { MapNode, Overview, ServiceSummary } from "../model/overview";
import type { Tone } from "./small";

/** A node's part in an incident. */
export type Role = "origin" | "victim";

const kKindNames = { clients: "clients", service: "service", database: "database", external: "outside API" };
const kKindIcons = {
  clients: "M6 1a2.3 2.3 0 1 0 0 4.6A2.3 2.3 0 0 0 6 1M1.5 11.5c0-5.5 9-5.5 9 0",
  database: "M1.5 2.5c0-2.2 9-2.2 9 0s-9 2.2-9 0v7c0 2.2 9 2.2 9 0v-7M1.5 6c0 2.2 9 2.2 9 0",
  external: "M6 1a5 5 0 1 0 0 10A5 5 0 0 0 6 1C3 4 3 8 6 11 9 8 9 4 6 1M1 6h10",
};

export function toneOf(service: ServiceSummary | undefined, overview: Overview): Tone {
  if (service === undefined || service.state === "idle") return "quiet";
  if (service.healthy) return "good";
  const isBad = overview.problems.some((problem) => problem.service === service.name && problem.severity !== "warning");
  return isBad ? "bad" : "warn";
}

export function failedShare({ rate, error_rate }: { rate: number; error_rate: number }): string {
  return `${Math.max(1, Math.round((100 * error_rate) / rate))} %`;
}

export function extraLinesOf(node: MapNode, role: Role | undefined): number {
  return Number(role !== undefined) + Number(isSlow(node) || node.error_rate > 0) + (node.databases?.length ?? 0);
}

interface MapBoxProps extends PlacedNode {
  overview: Overview;
  role: Role | undefined;
  focused: boolean;
  onFocus: (id: string) => void;
  onPoint: (id: string | null) => void;
}

export function MapBox({ node, left, top, width, height, overview, role, focused, onFocus, onPoint }: MapBoxProps) {
  const { id, name, kind, p99_seconds: seconds } = node;
  const service = kind === "service" ? overview.services.find((one) => one.name === name) : undefined;
  const description = `${name}: ${service === undefined ? kKindNames[kind] : service.healthy ? service.state : "has a problem"}`;
  // A program that only sends spans has no page of its own.
  const link = service === undefined ? hashOf(["traces"], { service: name }) : hashOf(["services", name]);
  const classes = ["map-node", `map-${kind}`, `status-${toneOf(service, overview)}`, isSlow(node) && "map-slow", role && `map-${role}`];
  return (
    <div
      class={classes.filter(Boolean).join(" ")}
      data-id={id}
      title={description}
      style={{ left: `${left}px`, top: `${top}px`, width: `${width}px`, height: `${height}px` }}
      onMouseEnter={() => onPoint(id)}
      onMouseLeave={() => onPoint(null)}
    >
      {role !== undefined && <p class="map-role">{role === "origin" ? "Origin" : "Affected"}</p>}
      <p class="map-name">
        <KindIcon kind={kind} />
        {kind === "service" ? (
          <a href={link} aria-label={description}>
            {name}
          </a>
        ) : (
          <span>{name}</span>
        )}
      </p>
      {kind !== "clients" && (
        <p>
          <span>{node.rate > 0 ? formatValue(Number(node.rate.toPrecision(2)), "/s") : "no requests"}</span>
          {seconds !== undefined && <span class="map-latency">{formatEstimate(seconds)}</span>}
        </p>
      )}
      {seconds !== undefined && <div class="map-bar" style={{ "--share": `${100 * latencyShare(seconds)}%` }} />}
      {(isSlow(node) || node.error_rate > 0) && (
        <p>
          <strong class="map-failing">{node.error_rate > 0 && `${failedShare(node)} fail`}</strong>
          {isSlow(node) && <strong class="map-waiting">slow</strong>}
        </p>
      )}
      {node.databases?.map((database) => (
        <p key={database.id} class="map-folded">
          <KindIcon kind="database" />
          <span>{database.name.slice(database.name.indexOf("/") + 1)}</span>
          {database.p99_seconds !== undefined && <span class="map-latency">{formatEstimate(database.p99_seconds)}</span>}
        </p>
      ))}
      <button type="button" aria-pressed={focused} aria-label={`Only the calls of ${name}`} onClick={() => onFocus(id)} />
    </div>
  );
}

function KindIcon({ kind }: { kind: MapNode["kind"] }) {
  return (
    <svg viewBox="0 0 12 12" aria-hidden="true">
      {kind === "service" ? <circle cx="6" cy="6" r="4" /> : <path d={kKindIcons[kind]} />}
    </svg>
  );
}
