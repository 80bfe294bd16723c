// SPDX-License-Identifier: Apache-2.0
//
// #/events/dead-letters/{topic}/{group}?letter=: the events that one consumer group gave up on.
import { useState } from "preact/hooks";
import { useApi } from "../hooks";
import { hashOf, withParams } from "../model/address";
import { plural } from "../model/format";
import { explainDeadReason, type DeadLetter } from "../model/messages";
import { ActionButton } from "../parts/action";
import { apiPath, Entry, EventView, MoreEntries, Pairs, SettleButtons, TraceLink, useDone } from "../parts/entries";
import { FilterForm, type Filter } from "../parts/filter_form";
import { Live, PageHead } from "../parts/live";
import { Time } from "../parts/small";

const kFilterFields = [
  { name: "type", label: "Type", example: "shop.Order*" },
  { name: "key", label: "Key" },
  { name: "error", label: "Error contains" },
  { name: "from", label: "From", example: "2h" },
  { name: "to", label: "To", example: "2026-01-02T03:04:05Z" },
];

export function DeadLettersPage({ topic, group, opened }: { topic: string; group: string; opened: string | null }) {
  const path = apiPath("events", "dead-letters", topic, group);
  // A letter that the search box has found can be any of the first 1,000.
  const [limit, setLimit] = useState(opened === null ? 100 : 1000);
  const [filter, setFilter] = useState<Filter>({});
  const noun = Object.keys(filter).length > 0 ? "matching dead letter" : "dead letter";
  const loaded = useApi<{ letters: DeadLetter[]; more: boolean }>(withParams(path, { ...filter, limit }), 3000);
  const [notice, report] = useDone();
  const done = (text: string) => {
    report(text);
    loaded.reload();
  };
  const any = (loaded.data?.letters.length ?? 0) > 0;
  const openedFirst = (a: DeadLetter, b: DeadLetter) => Number(b.id === opened) - Number(a.id === opened);
  return (
    <>
      <PageHead title="Dead letters" actions={any && <SettleButtons path={path} filter={filter} noun={noun} onDone={done} />}>
        of <a href={hashOf(["events", "topics", topic])}>{topic}</a> for{" "}
        <a href={hashOf(["events", "groups", group])}>{group}</a>
      </PageHead>
      <FilterForm fields={kFilterFields} onFilter={setFilter} />
      {notice}
      <Live loaded={loaded} what="dead letters" part="event broker">
        {({ letters, more }) => (
          <div class="stack">
            {letters.length === 0 && <p class="empty">No {noun}s.</p>}
            <ul class="entries">
              {[...letters].sort(openedFirst).map((letter) => (
                <LetterEntry key={letter.id} letter={letter} path={path} open={letter.id === opened} onDone={done} />
              ))}
            </ul>
            {more && <MoreEntries limit={limit} onLimit={setLimit} />}
          </div>
        )}
      </Live>
    </>
  );
}

interface LetterProps {
  letter: DeadLetter;
  path: string;
  open: boolean;
  onDone: (text: string) => void;
}

function LetterEntry({ letter, path, open, onDone }: LetterProps) {
  const head = (
    <>
      <strong>{letter.attributes["type"] ?? "Record"}</strong>
      {letter.key !== null && <span>key {letter.key}</span>}
      <Time at={letter.died_at} />
      <span class="muted">{plural(letter.attempts, "attempt")}</span>
      {letter.key_held && <span class="tag">holds its key</span>}
    </>
  );
  const actions = (
    <>
      <TraceLink id={letter.trace_id} />
      <SettleButtons path={path} id={letter.id} noun="dead letter" onDone={onDone} />
      {letter.key_held && letter.key !== null && (
        <ActionButton
          path={`${path}/release`}
          body={{ key: letter.key }}
          label="Release"
          subject={`the key ${letter.key}`}
          confirm="Later events with this key are handled again, ahead of its dead letters."
          onDone={() => onDone(`Asked the group to release the key ${letter.key}.`)}
        />
      )}
    </>
  );
  return (
    <Entry head={head} line={letter.error} failed open={open} actions={actions}>
      {letter.truncated && <p class="muted">The data was too large to store. A redrive reads it from the topic.</p>}
      <EventView event={letter} />
      <Pairs
        title="Dead letter"
        pairs={[
          ["id", letter.id],
          ["reason", explainDeadReason(letter.reason)],
          ["original", `partition ${letter.partition}, offset ${letter.offset}`],
          ["published", <Time key="time" at={letter.timestamp} />],
        ]}
      />
    </Entry>
  );
}
