// SPDX-License-Identifier: Apache-2.0
//
// The JSON of /api/config, and what it says about the instances that follow a document.

export const kFormats = ["yaml", "json", "toml", "properties", "text"] as const;
export type Format = (typeof kFormats)[number];

export interface GraySelection {
  instances: string[];
  tags: string[];
  percent: number;
  rollback: { enabled: boolean };
}

export interface Gray extends GraySelection {
  version: number;
}

export interface DocumentInfo {
  namespace: string;
  group: string;
  data_id: string;
  /** 0 for a value that was written directly to the registry. */
  version: number;
  revision: number;
  format: Format;
  author: string;
  time_ms: number;
  gray?: Gray;
}

export interface Content {
  format: Format;
  text: string;
}

export interface Follower {
  instance: string;
  service: string;
  tags: string[];
  version: number;
  revision: number;
  release_revision: number;
  rejected?: { version: number; reason: string };
  gray_version: number;
  requests: number;
  errors: number;
}

export interface DocumentStatus {
  version: number;
  /** 0 if the document does not exist. */
  revision: number;
  release_revision: number;
  gray?: Gray;
  instances: Follower[];
}

export interface Change {
  version: number;
  action: string;
  time_ms: number;
  author: string;
  comment: string;
  source_version: number;
}

export function nameOf(document: DocumentInfo): string {
  return `${document.namespace}/${document.group}/${document.data_id}`;
}

/** The three parts of [[NAMESPACE/]GROUP/]DATA_ID, or null for another form. */
export function partsOf(name: string): string[] | null {
  const parts = name.trim().split("/");
  if (parts.length > 3 || parts.includes("")) return null;
  return [...["public", "default"].slice(0, 3 - parts.length), ...parts];
}

export function reachOf(status: DocumentStatus, follower: Follower): "pending" | "rejected" | "gray" | "current" {
  if (follower.revision < status.revision || follower.release_revision < status.release_revision) return "pending";
  if (follower.rejected !== undefined) return "rejected";
  return follower.version === status.gray?.version ? "gray" : "current";
}

/** Whether the change has a text of its own. */
export function hasContent(change: Change): boolean {
  return !["delete", "gray_change", "gray_abort"].includes(change.action);
}

/** "order-1, instances tagged canary, 10% of the instances". */
export function describeSelection(gray: GraySelection): string {
  const tags = gray.tags.map((tag) => `instances tagged ${tag}`);
  return [...gray.instances, ...tags, ...(gray.percent > 0 ? [`${gray.percent}% of the instances`] : [])].join(", ");
}
