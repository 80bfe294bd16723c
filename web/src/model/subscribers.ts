// SPDX-License-Identifier: Apache-2.0
//
// Spans only tell who has handled an event. The broker's consumer groups tell who still has to.
import { formatAge } from "./format";
import type { LineageEvent } from "./lineage";
import { kSettleMs } from "./settle";

/** The responses of /api/events/topics and /api/events/groups, and when they were read. */
export interface Subscribers {
  topics: { name: string; groups: { name: string; lag: number }[] }[];
  groups: { name: string; member_count: number; scaled_to_zero?: boolean }[];
  now: number;
}

/** "waiting 12 s for logistics (down)", "no subscriber", or empty if the broker adds nothing to what the spans say. */
export function subscriberWord(event: LineageEvent, { topics, groups, now }: Subscribers): string {
  const topic = topics.find(({ name }) => name === event.topic);
  // An unknown topic may be on another broker, or the event may still be in its outbox.
  if (topic === undefined || event.abandoned) return "";
  const age = event.published === null ? 0 : now - event.published.at / 1000;
  const missing = topic.groups.filter(({ name }) => !event.handled.some(({ group }) => group === name));
  const behind = missing.filter(({ lag }) => lag > 0);
  if (behind.length > 0) {
    const names = behind.map(({ name }) => {
      const group = groups.find((one) => one.name === name);
      return group?.member_count === 0 ? `${name} (${group.scaled_to_zero ? "idle" : "down"})` : name;
    });
    return `waiting ${age < 1000 ? "" : `${formatAge(age)} `}for ${names.join(", ")}`;
  }
  if (event.handled.length > 0) return "";
  if (missing.length === 0) return "no subscriber";
  return age < kSettleMs ? "" : `no span from ${missing.map(({ name }) => name).join(", ")}`;
}
