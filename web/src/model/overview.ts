// SPDX-License-Identifier: Apache-2.0
//
// The responses of /api/overview, /api/map, /api/search and /api/changes (docs/reference/dashboard-api.md).

export interface Problem {
  id: string;
  severity: "critical" | "error" | "warning";
  title: string;
  cause: string;
  since: string;
  link: string;
  link_text: string;
  service: string;
}

export interface ServiceSummary {
  name: string;
  state: string;
  healthy: boolean;
}

export interface FiringAlert {
  id: string;
  labels: Record<string, string>;
  annotations: Record<string, string>;
  since: string;
  suppressed: boolean;
}

export interface Overview {
  summary: string;
  problems: Problem[];
  services: ServiceSummary[];
  alerts: FiringAlert[];
}

export interface MapNode {
  id: string;
  name: string;
  kind: "clients" | "service" | "database" | "external";
  rate: number;
  error_rate: number;
}

export interface MapEdge {
  from: string;
  to: string;
  events: boolean;
  rate: number;
  error_rate: number;
  cycle: boolean;
}

export interface ServiceMap {
  nodes: MapNode[];
  edges: MapEdge[];
}

export interface SearchResults {
  hits: { kind: string; title: string; detail: string; link: string; exact: boolean }[];
  failures: string[];
}

export interface Change {
  time: string;
  actor: string;
  address: string;
  what: string;
  request: string;
  error?: string;
}
