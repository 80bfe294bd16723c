// SPDX-License-Identifier: Apache-2.0
//
// The responses of /api/incidents (docs/reference/dashboard-api.md), and how incidents arrange the problems and the map.
import type { Problem, ServiceMap } from "./overview";
import type { TimelineEntry } from "./timeline";

export interface Incident {
  id: string;
  key: string;
  severity: Problem["severity"];
  title: string;
  origin: string;
  origin_id: string;
  service: string;
  cause: string;
  is_wait: boolean;
  doubt: string;
  victims: string[];
  trace_id: string;
  since: string;
  opened?: string;
  until?: string;
  silenced: boolean;
  is_undelivered?: boolean;
  context?: { changes: TimelineEntry[]; log: string; missing: string[] };
  problems: Problem[];
}

export interface IncidentList {
  incidents: Incident[];
  sending: boolean;
}

export interface ProblemRow {
  problem: Problem;
  /** Set on the first problem of an incident. */
  incident?: Incident;
  /** It belongs to the incident above it. */
  isPart: boolean;
}

/** The problems of an incident stand together, at the place of its worst, and begin with what users suffer. */
export function rowsOf(problems: Problem[], incidents: Incident[]): ProblemRow[] {
  const byId = new Map(incidents.map((incident) => [incident.id, incident]));
  const listed = new Set<Incident>();
  return problems.flatMap((problem): ProblemRow[] => {
    const incident = byId.get(problem.incident ?? "");
    if (incident === undefined) return [{ problem, isPart: false }];
    if (listed.has(incident)) return [];
    listed.add(incident);
    return problems
      .filter((part) => part.incident === incident.id)
      .sort((a, b) => Number(b.title === incident.title) - Number(a.title === incident.title))
      .map((part, index) => (index === 0 ? { problem: part, incident, isPart: false } : { problem: part, isPart: true }));
  });
}

export function stateOf({ until, silenced, opened, is_undelivered }: Incident): "ended" | "silenced" | "maybe not delivered" | "reported" | "not reported" {
  if (until !== undefined) return "ended";
  if (silenced) return "silenced";
  return opened === undefined ? "not reported" : is_undelivered ? "maybe not delivered" : "reported";
}

/** The nodes to mark. A warning has no victims yet, and a disk or the machine is not on the map. */
export function marksOf(incidents: Incident[], map: ServiceMap): { origins: string[]; victims: string[] } {
  const felt = incidents.filter(({ severity }) => severity !== "warning");
  const origins = felt.flatMap(({ origin, origin_id }) => {
    // An origin is a database server or the service that runs it, and a node is one of its databases.
    const isOrigin = (id: string) => id === origin_id || (id.startsWith("database/") && origin.includes(`the database ${id.slice("database/".length)} of `));
    const drawn = map.nodes.map(({ id }) => id).filter(isOrigin);
    return drawn.length === 0 && origin_id.startsWith("service/") ? [origin_id] : drawn;
  });
  return { origins, victims: felt.flatMap(({ victims }) => victims.map((name) => `service/${name}`)) };
}
