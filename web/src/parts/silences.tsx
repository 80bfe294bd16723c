// SPDX-License-Identifier: Apache-2.0
//
// The list of silences, and the button that adds one.
import { useState } from "preact/hooks";
import { useApi } from "../hooks";
import { matcherText, parseMatchers, type Silence } from "../model/alerts";
import { ActionButton } from "./action";
import { DataTable } from "./data_table";
import { Choice } from "./fields";
import { Live } from "./live";
import { Status, Time } from "./small";

const kDurations = ["30m", "1h", "2h", "4h", "12h", "1d", "3d", "7d"];

/** Starts with a matcher for each of the labels. */
export function SilenceButton({ labels, onDone }: { labels: Record<string, string>; onDone: () => void }) {
  const own = Object.entries(labels).map(([name, value]) => matcherText({ name, value, isRegex: false, isEqual: true }));
  const [text, setText] = useState(own.join("\n"));
  const [duration, setDuration] = useState("2h");
  const [comment, setComment] = useState("");
  const matchers = parseMatchers(text);
  const fields = (
    <div class="stack dialog-fields">
      <label class="field">
        <span>Alerts that have all these labels, one on each line</span>
        <textarea
          name="matchers"
          rows={Math.max(3, own.length)}
          required
          value={text}
          placeholder={"service=order\nseverity=~critical|warning"}
          spellcheck={false}
          ref={(area) => area?.setCustomValidity(matchers === null ? "Write each line as NAME=VALUE, or with !=, =~ or !~." : "")}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
      <Choice label="For" value={duration} options={kDurations} onChange={setDuration} />
      <label class="field">
        <span>Reason</span>
        <input name="comment" required value={comment} onInput={(event) => setComment(event.currentTarget.value)} />
      </label>
    </div>
  );
  return (
    <ActionButton
      path="/api/silences"
      body={{ matchers, duration, comment }}
      label="Silence"
      subject={labels["alertname"] ?? "alerts"}
      confirm={fields}
      onDone={onDone}
    />
  );
}

export function EndSilenceButton({ id, subject, onDone }: { id: string; subject: string; onDone: () => void }) {
  const path = `/api/silences/${encodeURIComponent(id)}/expire`;
  return <ActionButton path={path} label="End" subject={`the silence of ${subject}`} confirm="Its alerts are notified again." onDone={onDone} />;
}

export function Silences() {
  const loaded = useApi<Silence[]>("/api/silences");
  const textOf = ({ matchers }: Silence) => matchers.map(matcherText).join(", ");
  return (
    <Live loaded={loaded} what="silences" part="collector">
      {(silences) => (
        <>
          <div class="toolbar">
            <SilenceButton labels={{}} onDone={loaded.reload} />
          </div>
          <DataTable
            label="Silences"
            rows={silences}
            rowKey={({ id }) => id}
            empty="No silences. A silence stops the notifications of some alerts for a while, as during maintenance."
            columns={[
              { title: "Alerts with", cell: (silence) => <code>{textOf(silence)}</code> },
              { title: "State", cell: ({ status }) => <Status tone={status.state === "active" ? "warn" : "quiet"}>{status.state}</Status> },
              { title: "From", minor: true, cell: ({ startsAt }) => <Time at={startsAt} /> },
              { title: "Until", minor: true, cell: ({ endsAt }) => <Time at={endsAt} /> },
              { title: "Who", minor: true, cell: ({ createdBy }) => createdBy },
              { title: "Reason", minor: true, cell: ({ comment }) => comment },
              {
                title: "Action",
                numeric: true,
                cell: (one) => one.status.state !== "expired" && <EndSilenceButton id={one.id} subject={textOf(one)} onDone={loaded.reload} />,
              },
            ]}
          />
        </>
      )}
    </Live>
  );
}
