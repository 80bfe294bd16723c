// SPDX-License-Identifier: Apache-2.0
import { useEffect, useRef, useState } from "preact/hooks";
import { getAs, type ApiError } from "./api";
import { parseAddress, withParams, type Address, type Params } from "./model/address";
import { Poller, steadily, type Polled, type PollerOptions } from "./model/poller";
import { rangeOf, rangeParams, refreshOf, withRange, type TimeRange } from "./model/time_range";

export type Loaded<T> = Polled<T, ApiError> & { reload: () => void };

const kNothing = { data: null, error: null, loading: true, updatedAt: null };

/**
 * What `load` answers, again after each `delay`, paused while the page is hidden. `key` names what is loaded: when it
 * changes, the old data goes and the new is loaded. `load` and `delay` are those of the moment when `key` changed.
 */
export function usePolled<T>(
  key: string,
  load: (signal: AbortSignal) => Promise<T>,
  delay: PollerOptions<T, ApiError>["delay"],
): Loaded<T> {
  const [held, setHeld] = useState<{ key: string; state: Polled<T, ApiError> }>({ key, state: kNothing });
  const poller = useRef<Poller<T, ApiError> | null>(null);
  useEffect(() => {
    const current = new Poller<T, ApiError>({ load, delay, onChange: (state) => setHeld({ key, state }) });
    const followVisibility = () => (document.hidden ? current.pause() : current.resume());
    poller.current = current;
    followVisibility();
    document.addEventListener("visibilitychange", followVisibility);
    current.reload();
    return () => {
      document.removeEventListener("visibilitychange", followVisibility);
      current.stop();
    };
  }, [key]);
  return { ...(held.key === key ? held.state : kNothing), reload: () => poller.current?.reload() };
}

/** The JSON at `path`, again every `refreshMs`. With null, it is loaded once, and again only after a failure. */
export function useApi<T>(path: string, refreshMs: number | null = 2000): Loaded<T> {
  const delay = (state: unknown, failures: number) =>
    refreshMs === null && failures === 0 ? null : steadily(refreshMs ?? 1000)(state, failures);
  return usePolled(`${path} ${refreshMs}`, (signal) => getAs<T>(path, signal), delay);
}

/** The JSON of a route that takes a time range, again for as long as that range can get new data. */
export function useRangeApi<T>(path: string, params: Params, range: TimeRange): Loaded<T> {
  return useApi<T>(withParams(path, { ...params, ...rangeParams(range) }), refreshOf(range));
}

/** The time, again every `milliseconds`: for ages that grow while one looks. */
export function useNow(milliseconds = 1000): number {
  const [now, setNow] = useState(Date.now());
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), milliseconds);
    return () => clearInterval(timer);
  }, [milliseconds]);
  return now;
}

export type Place = Address & { range: TimeRange | null };

/** The range of the page that is shown. A link that names no range inherits it. */
let currentRange: TimeRange | null = null;

function readPlace(): Place {
  const own = rangeOf(parseAddress(location.hash).params);
  // Only an entry of the history that has been visited has a state. Going back to it must undo a later choice.
  if (own !== null || history.state !== null) currentRange = own;
  replaceAddress(location.hash);
  return { ...parseAddress(location.hash), range: currentRange };
}

/** Changes the address without a new entry in the history and without rendering the page again. Keeps the range. */
export function replaceAddress(hash: string): void {
  history.replaceState("visited", "", currentRange === null ? hash || undefined : withRange(hash, currentRange));
}

/** Shows the same page for another range, or with null for its default. */
export function chooseRange(range: TimeRange | null): void {
  currentRange = range;
  location.hash = withRange(location.hash, range);
}

/** The address behind the #; follows links, and the browser's back and forward. */
export function useAddress(): Place {
  const [place, setPlace] = useState(readPlace);
  useEffect(() => {
    const follow = () => setPlace(readPlace());
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, []);
  return place;
}

export function useTitle(title: string): void {
  useEffect(() => {
    document.title = title === "" ? "Skerry" : `${title} · Skerry`;
  }, [title]);
}
