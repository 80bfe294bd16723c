// SPDX-License-Identifier: Apache-2.0
//
// The button that publishes a message to a topic. With `like`, the form starts as a copy of that message.
import { useState } from "preact/hooks";
import { readableText, type Message } from "../model/messages";
import { ActionButton } from "./action";
import { apiPath } from "./entries";
import { Choice } from "./fields";

export interface Published {
  partition: number;
  offset: number;
  trace_id: string;
}

const kFormats = { json: "JSON", protobuf: "Protobuf, typed as JSON", text: "Text" };

/** Whether what the page shows of the message is all of its data. */
export function canCopy({ data }: Message): boolean {
  return !data.truncated && data.format in kFormats;
}

function draftOf(like: Message | undefined) {
  return {
    key: like?.key ?? "",
    type: like?.attributes["type"] ?? "",
    source: like?.attributes["source"] ?? "dashboard",
    format: like?.data.format ?? "json",
    data: like === undefined ? "{}" : readableText(like.data),
  };
}

export function PublishButton({ topic, like, onDone }: { topic: string; like?: Message; onDone: (where: Published) => void }) {
  const [draft, setDraft] = useState(() => draftOf(like));
  const field = (name: "key" | "type" | "source", label: string) => (
    <label class="field">
      <span>{label}</span>
      <input name={name} value={draft[name]} autocomplete="off" spellcheck={false} onInput={(event) => setDraft({ ...draft, [name]: event.currentTarget.value })} />
    </label>
  );
  const fields = (
    <div class="stack dialog-fields">
      <p>Every subscriber handles it as a new message, and it cannot be taken back.</p>
      {field("key", "Key")}
      {field("type", "Type of the event; empty for a plain record")}
      {draft.type !== "" && field("source", draft.format === "protobuf" ? "Source: a running service that knows the type" : "Source")}
      <Choice label="Format" value={draft.format} options={Object.keys(kFormats)} names={kFormats} onChange={(format) => setDraft({ ...draft, format: format as "json" })} />
      <label class="field">
        <span>Data</span>
        <textarea name="data" rows={8} value={draft.data} spellcheck={false} onInput={(event) => setDraft({ ...draft, data: event.currentTarget.value })} />
      </label>
    </div>
  );
  return (
    <ActionButton
      path={apiPath("events", "topics", topic, "messages")}
      body={{ ...draft, key: draft.key || undefined }}
      label={like === undefined ? "Publish" : "Publish a copy"}
      subject={`to ${topic}`}
      confirm={fields}
      onDone={onDone}
    />
  );
}
