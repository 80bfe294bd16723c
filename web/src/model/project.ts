// SPDX-License-Identifier: Apache-2.0
//
// The services of the project file, as GET /api/project/services reports them.

export type RunState =
  | "crash_loop"
  | "stuck"
  | "unresponsive"
  | "failed"
  | "restarting"
  | "unready"
  | "waiting"
  | "starting"
  | "stopped"
  | "ready"
  | "running"
  | "completed"
  | "sleeping"
  | "stopping";

export interface Probe {
  passed: boolean;
  result: string;
  time: string;
}

export interface Registration {
  address: string;
  admin_address: string;
  version: string;
  zone: string;
  weight: number;
  tags: string[];
  metadata: Record<string, string>;
  drained: boolean;
  drain_reason: string;
  check?: Probe;
}

export interface ProjectInstance {
  name: string;
  id: string;
  state: RunState;
  reason: string;
  since: string;
  pid?: number;
  probe?: Probe;
  registration?: Registration;
  last_lines: string[];
}

export interface Exit {
  time: string;
  instance: string;
  cause: string;
  last_lines: string[];
  crash?: CrashReport;
}

export interface CrashReport {
  frame: string;
  request: string;
  trace_id: string;
  stack: string[];
}

export const kCrashReportStart = "*** fatal signal";

/** The head of a crash report, as the log store has it. */
export function crashIn(report: string): Omit<CrashReport, "frame"> {
  const head = report.split("\n*** live tasks")[0]!;
  const after = (word: string) => new RegExp(`^  ${word} (.*)`, "m").exec(head)?.[1] ?? "";
  return { request: after("request"), trace_id: after("trace"), stack: head.split("\n") };
}

export interface Scaling {
  min: number;
  max: number;
  concurrency: number;
  in_flight: number;
  waiting: number;
  panic: boolean;
  pinned: boolean;
  lag?: number;
  lag_error: string;
}

export interface ProjectService {
  name: string;
  managed: boolean;
  state: RunState;
  reason: string;
  since: string;
  ready: number;
  desired: number;
  desired_reason: string;
  restarts: number;
  depends_on: string[];
  scaling?: Scaling;
  build_failure?: { time: string; cause: string; output: string[] };
  instances: ProjectInstance[];
  exits: Exit[];
}

export const kProjectPath = "/api/project/services";

export function servicePath(name: string, action = ""): string {
  return `${kProjectPath}/${encodeURIComponent(name)}${action === "" ? "" : `/${action}`}`;
}

export function stateText(state: RunState): string {
  return state === "unready" ? "not ready" : state.replace("_", " ");
}

export function toneOf(state: RunState): "good" | "warn" | "bad" | "quiet" {
  if (state === "ready" || state === "running" || state === "completed") return "good";
  if (state === "sleeping" || state === "stopped" || state === "stopping") return "quiet";
  return state === "starting" || state === "waiting" ? "warn" : "bad";
}

/** What is worth knowing about a service besides its state, or an empty string. */
export function noteOf(service: ProjectService): string {
  if (service.reason !== "") return service.reason;
  if (service.build_failure) return `the build failed: ${service.build_failure.cause}`;
  const drained = service.instances.find(({ registration }) => registration?.drained);
  if (drained) return `${drained.name} is drained`;
  if (service.scaling) return service.desired_reason;
  const exit = service.exits[0];
  if (exit) return `last exit: ${exit.cause}`;
  return service.managed ? "" : "not in the project file";
}

/** The services in whose name, state, addresses, versions, zones or tags all of the words occur. */
export function matching(services: ProjectService[], filter: string): ProjectService[] {
  const words = filter.toLowerCase().split(/\s+/);
  return services.filter(({ name, state, instances }) => {
    const facts = instances.flatMap(({ registration: entry }) =>
      entry ? [entry.address, entry.version, entry.zone, ...entry.tags] : [],
    );
    const text = [name, stateText(state), ...facts].join(" ").toLowerCase();
    return words.every((word) => text.includes(word));
  });
}
