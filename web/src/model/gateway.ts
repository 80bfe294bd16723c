// SPDX-License-Identifier: Apache-2.0
//
// The JSON of /api/gateway.

export interface GatewayRoute {
  id: string;
  path: string;
  is_prefix: boolean;
  methods: string[];
  hosts: string[];
  service: string;
  url: string;
  deadline_ms: number;
}

export interface Mechanism {
  kind: string;
  /** A route or an upstream, optionally followed by "@" and a part of it. */
  name: string;
  state: string;
  reason: string;
  /** Empty if it has no switch. */
  position: string;
  details: Record<string, string>;
}

const kNormalStates = ["ok", "closed", "healthy", "applied", "active", "loaded", "writing"];
const kFailingStates = ["open", "unhealthy", "unreachable", "failing", "refused", "shedding"];
const kRouteKinds = ["circuit_breaker", "rate_limit", "quota", "concurrency_limit", "load_shedding"];
const kUpstreamKinds = ["instance", "health_check", "outlier_detection", "panic_threshold", "retry", "timeouts"];

export function toneOf(mechanism: Mechanism): "good" | "warn" | "bad" | "quiet" {
  if (mechanism.position === "off" || mechanism.state === "missing") return "quiet";
  if (kNormalStates.includes(mechanism.state)) return "good";
  return kFailingStates.includes(mechanism.state) ? "bad" : "warn";
}

const kToneOrder = ["bad", "warn", "quiet", "good"];

export function worstFirst(mechanisms: Mechanism[]): Mechanism[] {
  return [...mechanisms].sort((a, b) => kToneOrder.indexOf(toneOf(a)) - kToneOrder.indexOf(toneOf(b)));
}

/** "circuit breaker". */
export function inWords(name: string): string {
  return name.replaceAll("_", " ");
}

export function targetOf(mechanism: Mechanism): string {
  return mechanism.name.replace(/@[^@]*$/, "");
}

export function upstreamOf(route: GatewayRoute): string {
  return route.url === "" ? route.service : route.url;
}

export function mechanismsOfRoute(route: GatewayRoute, mechanisms: Mechanism[]): Mechanism[] {
  return mechanisms.filter((one) => kRouteKinds.includes(one.kind) && one.name.startsWith(`${route.id}@`));
}

export interface Upstream {
  name: string;
  routes: number;
  mechanisms: Mechanism[];
}

/** Also those that only a split or a mirror names. */
export function upstreamsOf(routes: GatewayRoute[], mechanisms: Mechanism[]): Upstream[] {
  const upstreams = new Map<string, Upstream>();
  const named = (name: string) => {
    const upstream = upstreams.get(name) ?? { name, routes: 0, mechanisms: [] };
    upstreams.set(name, upstream);
    return upstream;
  };
  for (const route of routes) if (upstreamOf(route) !== "") named(upstreamOf(route)).routes += 1;
  for (const one of mechanisms) if (kUpstreamKinds.includes(one.kind)) named(targetOf(one)).mechanisms.push(one);
  return [...upstreams.values()].sort((a, b) => a.name.localeCompare(b.name));
}

const kWhenOff: Record<string, string> = {
  instance: "The instance gets no new requests, even if it is the last one.",
  health_check: "The checks continue, but have no effect.",
  outlier_detection: "The instance is not ejected, however often it fails.",
  panic_threshold: "Health checks are ignored only if no instance is healthy.",
  retry: "Requests that an instance may have processed are not retried.",
  timeouts: "The first-byte and idle timeouts of its routes are ignored.",
  limit_store: "The gateway counts requests locally.",
  cache: "Every request goes to its upstream.",
};

/** What switching the mechanism off does. */
export function effectOfOff(kind: string): string {
  return kWhenOff[kind] ?? "All requests pass.";
}
