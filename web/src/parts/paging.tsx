// SPDX-License-Identifier: Apache-2.0
//
// A list that the server returns in pages. While it is live, its first page is replaced by a newer one; while it is
// paused, further pages can be added. Either way it has no gaps, and its size is limited.
import { useMemo, useRef, useState } from "preact/hooks";
import { getAs } from "../api";
import { usePolled, type Loaded } from "../hooks";
import { steadily } from "../model/poller";

/** Beyond this, adding a page drops the first one. */
const kMaxPages = 5;

interface Paged {
  next_cursor?: string;
}

interface PagesOptions<Page> {
  live: boolean;
  refreshMs: number;
  /** A cheap check that saves loading the first page again. */
  hasChanged?: (page: Page, signal: AbortSignal) => Promise<boolean>;
}

export interface Pages<Page> extends Loaded<Page[]> {
  /** Whether the first page has been dropped. */
  dropped: boolean;
  adding: boolean;
  addError: string;
  add: () => void;
}

/** `path` has a query, to which the cursor is appended. */
export function usePages<Page extends Paged>(path: string, options: PagesOptions<Page>): Pages<Page> {
  const latest = useRef(options);
  latest.current = options;
  const held = useMemo(() => ({ page: null as Page | null, forced: false }), [path]);
  const load = async (signal: AbortSignal) => {
    const { page, forced } = held;
    const { live, hasChanged } = latest.current;
    if (page !== null && !forced && (!live || (await hasChanged?.(page, signal)) === false)) return page;
    const fresh = await getAs<Page>(path, signal);
    // A pause also holds back a response that was already on its way.
    if (page !== null && !forced && !latest.current.live) return page;
    Object.assign(held, { page: fresh, forced: false });
    return fresh;
  };
  const first = usePolled(path, load, steadily(options.refreshMs));
  const [added, setAdded] = useState<{ first: Page; pages: Page[]; adding: boolean; error: string } | null>(null);
  const current = added?.first === first.data ? added : null;
  const pages = useMemo(() => current?.pages ?? (first.data === null ? null : [first.data]), [current?.pages, first.data]);
  const add = () => {
    const cursor = pages?.at(-1)?.next_cursor;
    if (first.data === null || pages === null || cursor === undefined || current?.adding) return;
    const before = { first: first.data, pages, adding: false, error: "" };
    setAdded({ ...before, adding: true });
    getAs<Page>(`${path}&cursor=${encodeURIComponent(cursor)}`, new AbortController().signal).then(
      (page) => setAdded({ ...before, pages: [...pages, page].slice(-kMaxPages) }),
      (error: Error) => setAdded({ ...before, error: error.message }),
    );
  };
  const reload = () => {
    held.forced = true;
    first.reload();
  };
  const dropped = pages !== null && pages[0] !== first.data;
  return { ...first, data: pages, reload, dropped, adding: current?.adding ?? false, addError: current?.error ?? "", add };
}

/** Below a list: the button that adds a page. */
export function MorePages({ pages, label, onAdd }: { pages: Pages<Paged>; label: string; onAdd: () => void }) {
  const add = () => {
    onAdd();
    pages.add();
  };
  return (
    <p class="more-pages">
      {pages.data?.at(-1)?.next_cursor !== undefined && (
        <button type="button" aria-busy={pages.adding} onClick={add}>
          {label}
        </button>
      )}
      {pages.dropped && (
        <button type="button" class="quiet" onClick={pages.reload}>
          Back to the start of the list
        </button>
      )}
      {pages.addError !== "" && (
        <span class="failure" role="alert">
          {pages.addError}
        </span>
      )}
    </p>
  );
}
