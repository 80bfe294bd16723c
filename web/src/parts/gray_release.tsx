// SPDX-License-Identifier: Apache-2.0
//
// The selection of a gray release, and the card of one that is under way.
import { useState } from "preact/hooks";
import { useApi } from "../hooks";
import { describeSelection, type Follower, type Gray, type GraySelection } from "../model/config";
import { ActionButton } from "./action";
import { DiffView } from "./diff_view";
import { Card, Live } from "./live";

interface FieldsProps {
  selection: GraySelection;
  followers: Follower[];
  onChange: (selection: GraySelection) => void;
}

export function GrayFields({ selection, followers, onChange }: FieldsProps) {
  const choices = (field: "instances" | "tags", running: string[]) => {
    const chosen = selection[field];
    const toggle = (name: string) => {
      const others = chosen.filter((one) => one !== name);
      onChange({ ...selection, [field]: chosen.includes(name) ? others : [...others, name] });
    };
    return [...new Set([...running, ...chosen])].map((name) => (
      <label key={`${field} ${name}`} class="choice">
        <input type="checkbox" checked={chosen.includes(name)} onChange={() => toggle(name)} />
        {field === "tags" ? `Instances tagged ${name}` : name}
      </label>
    ));
  };
  const { rollback } = selection;
  return (
    <div class="form-fields">
      <p>An instance gets the new version if any of these selects it.</p>
      <label>
        Percentage of the instances
        <input
          type="number"
          min={0}
          max={100}
          defaultValue={String(selection.percent)}
          onInput={(event) => onChange({ ...selection, percent: Number(event.currentTarget.value) })}
        />
      </label>
      {choices("instances", followers.map((one) => one.instance))}
      {choices("tags", followers.flatMap((one) => one.tags))}
      <label class="choice">
        <input
          type="checkbox"
          checked={rollback.enabled}
          onChange={() => onChange({ ...selection, rollback: { ...rollback, enabled: !rollback.enabled } })}
        />
        Abort automatically if the selected instances fail more often
      </label>
    </div>
  );
}

interface CardProps {
  /** The document's path in the API. */
  path: string;
  gray: Gray;
  followers: Follower[];
  onDone: (text: string) => void;
}

export function GrayCard({ path, gray, followers, onDone }: CardProps) {
  const [selection, setSelection] = useState<GraySelection | null>(null);
  const diff = useApi<{ diff: string }>(`${path}/diff`, null);
  const { version } = gray;
  const subject = `version ${version}`;
  const actions = (
    <div class="actions">
      <ActionButton
        path={`${path}/gray/set`}
        body={{ version, gray: selection ?? gray }}
        label="Change selection"
        subject={`of ${subject}`}
        confirm={<GrayFields selection={selection ?? gray} followers={followers} onChange={setSelection} />}
        onDone={() => {
          setSelection(null);
          onDone("Changed the selection.");
        }}
      />
      <ActionButton
        path={`${path}/gray/promote`}
        body={{ version }}
        label="Promote"
        subject={subject}
        confirm="All instances get this version."
        onDone={() => onDone(`Promoted ${subject}.`)}
      />
      <ActionButton
        path={`${path}/gray/abort`}
        body={{ version }}
        label="Abort"
        subject={subject}
        confirm="The selected instances return to the current version."
        danger
        onDone={() => onDone(`Aborted the gray release of ${subject}.`)}
      />
    </div>
  );
  return (
    <Card title={`Gray release: version ${version} for ${describeSelection(gray)}`} actions={actions}>
      <Live loaded={diff} what="the changes" part="registry">
        {(data) => <DiffView diff={data.diff} />}
      </Live>
    </Card>
  );
}
