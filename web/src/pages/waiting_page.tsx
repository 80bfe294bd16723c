// SPDX-License-Identifier: Apache-2.0
//
// #/events/waiting and #/events/waiting/{service}/{place}: the events in a service's outbox, schedule or retry queue.
import { useState } from "preact/hooks";
import { useApi } from "../hooks";
import { hashOf, withParams } from "../model/address";
import { plural } from "../model/format";
import type { EventFields } from "../model/messages";
import { ActionButton } from "../parts/action";
import { DataTable } from "../parts/data_table";
import { apiPath, Entry, EventView, MoreEntries, TraceLink, useDone } from "../parts/entries";
import { FilterForm, type Filter } from "../parts/filter_form";
import { Live, PageHead } from "../parts/live";
import { Time } from "../parts/small";

const kPlaces = {
  outbox: { title: "Outbox", filters: [], send: "The service tries all its unsent events again." },
  scheduled: { title: "Schedule", filters: ["Topic", "Name"], send: "The event is published now instead of at its time." },
  retries: { title: "Retry queue", filters: ["Topic", "Group", "Key"], send: "A failure counts as an attempt, as usual." },
};
type Place = keyof typeof kPlaces;

export function isPlace(name: string | undefined): name is Place {
  return name !== undefined && Object.hasOwn(kPlaces, name);
}

interface Row {
  id: string | number;
  created_at?: string;
  /** A time or "now"; missing behind an earlier event of the key. */
  due_at?: string;
  name?: string;
  group?: string;
  attempts?: number;
}
type WaitingEvent = Row & ({ corrupt: true } | ({ corrupt: false; topic: string; value_omitted?: boolean } & EventFields));
type Counts = { service: string } & Record<Place, number>;

export function WaitingCounts() {
  const loaded = useApi<{ services: Counts[]; warnings: string[] }>("/api/events/waiting", 5000);
  const column = (place: Place) => ({
    title: kPlaces[place].title,
    numeric: true,
    cell: (row: Counts) => <a href={hashOf(["events", "waiting", row.service, place])}>{plural(row[place], "event")}</a>,
  });
  return (
    <Live loaded={loaded} what="waiting events" part="registry">
      {({ services, warnings }) => (
        <>
          {warnings.length > 0 && <p class="stale">The list may be incomplete: {warnings.join("; ")}</p>}
          <DataTable
            label="Waiting events"
            rows={services}
            rowKey={(row) => row.service}
            empty="No running service keeps events in a database."
            columns={[{ title: "Service", cell: (row) => row.service }, ...Object.keys(kPlaces).filter(isPlace).map(column)]}
          />
        </>
      )}
    </Live>
  );
}

export function WaitingPage({ service, place }: { service: string; place: Place }) {
  const path = apiPath("events", "waiting", service, place);
  const [limit, setLimit] = useState(100);
  const [filter, setFilter] = useState<Filter>({});
  const loaded = useApi<{ events: WaitingEvent[]; more: boolean }>(withParams(path, { ...filter, limit }), 3000);
  const [notice, report] = useDone();
  const done = (text: string) => {
    report(text);
    loaded.reload();
  };
  const noun = Object.keys(filter).length > 0 ? "matching events" : "events";
  const fields = kPlaces[place].filters.map((label) => ({ label, name: label.toLowerCase() }));
  const sendAll = place !== "scheduled" && (loaded.data?.events.length ?? 0) > 0 && (
    <ActionButton<{ count: number }>
      path={`${path}/send`}
      body={{ all: true, filter }}
      label="Send all"
      subject={`${noun} now`}
      confirm={kPlaces[place].send}
      onDone={({ count }) => done(`Ended the delay of ${plural(count, "event")}.`)}
    />
  );
  return (
    <>
      <PageHead title={kPlaces[place].title} actions={sendAll}>
        of <a href={hashOf(["services", service])}>{service}</a>
      </PageHead>
      {fields.length > 0 && <FilterForm fields={fields} onFilter={setFilter} />}
      {notice}
      <Live loaded={loaded} what="waiting events" part="service">
        {({ events, more }) => (
          <div class="stack">
            {events.length === 0 && <p class="empty">No {noun} are waiting.</p>}
            <ul class="entries">
              {events.map((event) => (
                <WaitingEntry key={event.id} event={event} place={place} path={path} onDone={done} />
              ))}
            </ul>
            {more && <MoreEntries limit={limit} onLimit={setLimit} />}
          </div>
        )}
      </Live>
    </>
  );
}

function When({ event }: { event: Row }) {
  if (event.created_at !== undefined) return <Time at={event.created_at} />;
  if (event.due_at === undefined) return <span class="tag">behind its key</span>;
  return <span>due {event.due_at === "now" ? "now" : <Time at={event.due_at} />}</span>;
}

interface EntryProps {
  event: WaitingEvent;
  place: Place;
  path: string;
  onDone: (text: string) => void;
}

function WaitingEntry({ event, place, path, onDone }: EntryProps) {
  const record = event.corrupt ? undefined : event;
  const id = String(event.id);
  const shared = { body: { ids: [id] }, subject: `the event ${id}` };
  const head = (
    <>
      <strong>{record?.attributes["type"] ?? "Record"}</strong>
      {record?.key && <span>key {record.key}</span>}
      <When event={event} />
      <span class="muted">
        {[record?.topic, event.name, event.group, event.attempts && plural(event.attempts, "attempt")].filter(Boolean).join(" · ")}
      </span>
    </>
  );
  const actions = (
    <>
      <TraceLink id={record?.trace_id ?? ""} />
      {record && (event.created_at ?? event.due_at) !== undefined && (
        <ActionButton
          {...shared}
          path={`${path}/send`}
          label="Send now"
          confirm={kPlaces[place].send}
          onDone={() => onDone("Ended the delay of the event.")}
        />
      )}
      <ActionButton
        {...shared}
        path={`${path}/discard`}
        label="Discard"
        confirm="The event is deleted. This cannot be undone."
        danger
        onDone={() => onDone("Discarded the event.")}
      />
    </>
  );
  return (
    <Entry head={head} line={record?.data.text ?? "The stored record is corrupt."} failed={!record} actions={actions}>
      {record?.value_omitted ? <LargeEvent path={`${path}/${encodeURIComponent(id)}`} /> : record && <EventView event={record} />}
    </Entry>
  );
}

/** The list leaves out large values. */
function LargeEvent({ path }: { path: string }) {
  const loaded = useApi<{ events: [EventFields] }>(path, null);
  return (
    <Live loaded={loaded} what="the event" part="service">
      {({ events }) => <EventView event={events[0]} />}
    </Live>
  );
}
