// SPDX-License-Identifier: Apache-2.0
//
// The JSON of /api/events and /api/queues, and the presentation of a message's data.

export interface Data {
  format: "json" | "text" | "protobuf" | "protobuf_raw" | "binary" | "none";
  text: string;
  bytes: number;
  truncated: boolean;
}

export interface EventFields {
  key: string | null;
  headers: Record<string, string>;
  /** The CloudEvents attributes; empty for any other record. */
  attributes: Record<string, string>;
  trace_id: string;
  data: Data;
}

export interface Message extends EventFields {
  partition: number;
  offset: number;
  timestamp: string;
}

export interface DeadLetter extends Message {
  id: string;
  reason: string;
  error: string;
  attempts: number;
  died_at: string;
  key_held: boolean;
  /** The letter was stored without its data. */
  truncated: boolean;
}

export interface LetterQueue {
  topic: string;
  group: string;
  letters: number;
}

export interface Topic {
  name: string;
  kind: "events" | "dead_letters" | "retry" | "queue" | "internal";
  partition_count: number;
  messages: number;
  groups: { name: string; lag: number }[];
}

export interface Partition {
  partition: number;
  first_offset: number;
  end_offset: number;
  leader: number;
  replicas: number;
  in_sync_replicas: number;
}

export interface Group {
  name: string;
  state: string;
  member_count: number;
  lag: number;
  topics: string[];
  scaled_to_zero: boolean;
  paused: boolean;
  /** No member has confirmed the pause yet. */
  pause_pending: boolean;
}

export interface Replay {
  id: string;
  topic: string;
  status: "pending" | "running" | "done" | "cancelled";
  since: string;
  requested_at: string;
  done: number;
  total: number;
}

export interface GroupDetails extends Group {
  replays: Replay[];
  members: { id: string; client_id: string; host: string; partition_count: number }[];
  positions: {
    topic: string;
    partition: number;
    committed_offset: number | null;
    end_offset: number;
    lag: number;
    member: string;
  }[];
}

export interface Queue {
  name: string;
  waiting: number;
  running?: number;
  delayed: number;
  failed: number;
  workers: number;
}

export interface FailedTask {
  id: string;
  attempts: number;
  error: string;
  trace_id: string;
  data: Data;
}

const kJsonToken = /"(?:[^"\\]|\\.)*"|[{[]\s*[}\]]|[{}[\],:]|[^\s"{}[\],:]+/g;

/** Indents valid JSON without parsing it, which would round large integers. */
export function indentJson(json: string): string {
  let depth = 0;
  let text = "";
  const line = () => `\n${"  ".repeat(depth)}`;
  for (const [token] of json.matchAll(kJsonToken)) {
    if (token === "{" || token === "[") depth += 1;
    if (token === "}" || token === "]") depth = Math.max(0, depth - 1);
    if (token === "{" || token === "[" || token === ",") text += token + line();
    else if (token === "}" || token === "]") text += line() + token;
    // Protobuf writes "<" as \u003c.
    else if (token.startsWith('"')) text += JSON.stringify(JSON.parse(token));
    else text += token === ":" ? ": " : token;
  }
  return text;
}

export function readableText(data: Data): string {
  if (data.format === "binary") return data.text.replace(/(..)(?=.)/g, "$1 ");
  const isJson = data.format === "json" || data.format === "protobuf";
  return isJson && !data.truncated ? indentJson(data.text) : data.text;
}

const kFormatNames: Record<Data["format"], string> = {
  json: "JSON",
  text: "text",
  protobuf: "protobuf",
  protobuf_raw: "protobuf with field numbers, because the type's definition is not available",
  binary: "binary, in hexadecimal",
  none: "none",
};

/** "12 bytes of JSON". */
export function describeData(data: Data): string {
  if (data.format === "none") return "No data";
  const size = `${data.bytes.toLocaleString("en")} ${data.bytes === 1 ? "byte" : "bytes"}`;
  return `${size} of ${kFormatNames[data.format]}${data.truncated ? "; only the start is shown" : ""}`;
}

const kDeadReasons: Record<string, string> = {
  "not-an-event": "the record is not a valid event",
  "unknown-type": "the group has no handler for this type",
  failed: "every attempt failed",
  permanent: "the error cannot be retried",
  held: "an earlier event with this key is a dead letter",
};

export function explainDeadReason(reason: string): string {
  return kDeadReasons[reason] ?? reason;
}
