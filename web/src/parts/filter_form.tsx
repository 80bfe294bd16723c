// SPDX-License-Identifier: Apache-2.0
//
// A row of text fields that narrow a list.
export type Filter = Record<string, string>;

export interface FilterField {
  name: string;
  label: string;
  example?: string;
}

/** Calls `onFilter` with the fields that are not empty. */
export function FilterForm({ fields, onFilter }: { fields: FilterField[]; onFilter: (filter: Filter) => void }) {
  const submit = (event: Event) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const typed = fields.map(({ name }) => [name, (form.get(name) as string).trim()] as const);
    onFilter(Object.fromEntries(typed.filter(([, value]) => value !== "")));
  };
  return (
    <form class="search" aria-label="Filter the list" onSubmit={submit}>
      {fields.map(({ name, label, example }) => (
        <label key={name} class="field">
          <span>{label}</span>
          <input type="text" name={name} placeholder={example} autocomplete="off" spellcheck={false} />
        </label>
      ))}
      <button type="submit" class="primary">
        Filter
      </button>
    </form>
  );
}
