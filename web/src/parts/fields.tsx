// SPDX-License-Identifier: Apache-2.0
//
// The fields of a filter form.
import { useLayoutEffect, useState } from "preact/hooks";

interface ChoiceProps {
  label: string;
  value: string;
  options: string[];
  /** What the empty value is called, if it can be chosen. */
  all?: string;
  /** The texts of options that are not shown as they are. */
  names?: Record<string, string>;
  narrow?: boolean;
  disabled?: boolean;
  onChange: (value: string) => void;
}

/** A value that came from a link stays selectable, even if it is not among the options. */
export function Choice({ label, value, options, all, names = {}, narrow, disabled = false, onChange }: ChoiceProps) {
  const shown = value === "" || options.includes(value) ? options : [value, ...options];
  return (
    <label class={narrow ? "field narrow" : "field"}>
      <span>{label}</span>
      <select value={value} disabled={disabled} onChange={(event) => onChange(event.currentTarget.value)}>
        {all !== undefined && <option value="">{all}</option>}
        {shown.map((option) => (
          <option key={option} value={option}>
            {Object.hasOwn(names, option) ? names[option] : option}
          </option>
        ))}
      </select>
    </label>
  );
}

export function Check(props: { label: string; checked: boolean; onChange: (checked: boolean) => void }) {
  return (
    <label class="check">
      <input type="checkbox" checked={props.checked} onChange={(event) => props.onChange(event.currentTarget.checked)} />
      {props.label}
    </label>
  );
}

export function TermsField(props: { value: string; placeholder: string; onInput: (value: string) => void }) {
  return (
    <label class="field wide">
      <span>Search</span>
      <input
        type="search"
        name="text"
        value={props.value}
        placeholder={props.placeholder}
        autocomplete="off"
        spellcheck={false}
        onInput={(event) => props.onInput(event.currentTarget.value)}
      />
    </label>
  );
}

/** What is being typed. It starts over whenever `value` changes. */
export function useDraft(value: string): [string, (typed: string) => void] {
  const [draft, setDraft] = useState(value);
  // A plain effect runs after the paint, and would discard what was typed by then.
  useLayoutEffect(() => setDraft(value), [value]);
  return [draft, setDraft];
}
