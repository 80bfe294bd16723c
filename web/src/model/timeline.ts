// SPDX-License-Identifier: Apache-2.0
//
// The JSON of /api/timeline.

export const kKindNames = {
  release: "Release",
  restart: "Restart",
  crash: "Crash",
  config: "Configuration",
  routes: "Routes",
  scaling: "Scaling",
  action: "Action",
  call: "Trial call",
};

export type ChangeKind = keyof typeof kKindNames;

/** What alters how the system runs, and so belongs on a chart. */
export const kMarkedKinds: ChangeKind[] = ["release", "restart", "crash", "config", "routes", "scaling"];

export interface TimelineEntry {
  time: string;
  kind: ChangeKind;
  what: string;
  services: string[];
  actor: string;
  link: string;
  trace_id: string;
  error?: string;
}

export interface Timeline {
  entries: TimelineEntry[];
  more: boolean;
  warnings: string[];
}
