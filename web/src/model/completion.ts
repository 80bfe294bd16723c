// SPDX-License-Identifier: Apache-2.0
//
// What can follow the cursor in a PromQL expression.

export const kFunctions =
  `abs absent absent_over_time avg avg_over_time bottomk ceil changes clamp clamp_max clamp_min count count_over_time
  count_values day_of_month day_of_week delta deriv exp floor group histogram_avg histogram_count histogram_fraction
  histogram_quantile histogram_stddev histogram_sum hour idelta increase irate label_join label_replace last_over_time ln
  log10 log2 max max_over_time min min_over_time predict_linear present_over_time quantile quantile_over_time rate resets
  round scalar sort sort_desc sqrt stddev stddev_over_time sum sum_over_time time timestamp topk vector`.split(/\s+/);
export const kKeywords = ["and", "bool", "by", "group_left", "group_right", "ignoring", "offset", "on", "or", "unless", "without"];
export const kWindows = ["$__rate_interval", "1m", "5m", "15m", "1h", "1d"];

export interface Place {
  kind: "expression" | "label" | "value" | "window" | "nothing";
  /** What has been typed of the word. */
  prefix: string;
  /** The metric whose labels apply, and the label whose value is typed; they may be empty. */
  metric: string;
  label: string;
}

const kString = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`/g;

export function placeOf(text: string, cursor: number): Place {
  const before = text.slice(0, cursor).replace(kString, (string) => "\0".repeat(string.length));
  const place = (kind: Place["kind"], prefix: string, metric = "", label = "") => ({ kind, prefix, metric, label });
  const value = /([\w:]*)\s*\{[^{}"]*?(\w+)\s*(?:=~|!~|!=|=)\s*"(?:[^"]*\|)?([^"|]*)$/.exec(before);
  if (value !== null) return place("value", value[3]!, value[1], value[2]);
  if (/["'`]|#[^\n]*$/.test(before)) return place("nothing", "");
  const selector = /([\w:]*)\s*\{(?:[^{}]*,)?\s*(\w*)$/.exec(before);
  if (selector !== null) return place("label", selector[2]!, selector[1]);
  const grouping = /\b(?:by|without|on|ignoring)\s*\((?:[^()]*,)?\s*(\w*)$/.exec(before);
  if (grouping !== null) {
    const names = text.replace(kString, "").replace(/\{[^}]*\}?|\[[^\]]*\]?|\b(by|without|on|ignoring)\s*\([^()]*\)?/g, " ").match(/[a-zA-Z_:][\w:]*/g);
    return place("label", grouping[1]!, names?.find((name) => !kFunctions.includes(name) && !kKeywords.includes(name)));
  }
  const window = /\[([\w$]*)$/.exec(before);
  if (window !== null) return place("window", window[1]!);
  const word = /[\w:.]*$/.exec(before)![0];
  return /\{[^}]*$/.test(before) || /^[\d.]/.test(word) ? place("nothing", "") : place("expression", word);
}

/** Those that start with the prefix first, and then those that contain it. A word that is complete needs none. */
export function ranked(words: string[], prefix: string, limit: number): string[] {
  const lower = prefix.toLowerCase();
  const found = words.filter((word) => word.toLowerCase().includes(lower));
  const starts = (word: string) => word.toLowerCase().startsWith(lower);
  if (found.length === 1 && found[0] === prefix) return [];
  return [...found.filter(starts), ...found.filter((word) => !starts(word))].slice(0, limit);
}

/** A name with other characters than PromQL's own is quoted, and a value is escaped. */
function spelled(word: string, kind: Place["kind"], isInRegex: boolean): string {
  if (kind === "value") return JSON.stringify(isInRegex ? word.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&") : word).slice(1, -1);
  if (kind === "label") return /^[a-z_]\w*$/i.test(word) ? word : JSON.stringify(word);
  return kind !== "expression" || /^[a-z_:][\w:]*$/i.test(word) ? word : `{${JSON.stringify(word)}}`;
}

/** The text with the word in place of the prefix and with what must follow it, and the cursor after that. */
export function completed(text: string, cursor: number, { kind, prefix }: Place, word: string): [string, number] {
  const rest = text.slice(cursor);
  const isInSelector = kind === "label" && /\{[^}]*$/.test(text.slice(0, cursor));
  const ending = kind === "value" ? '"' : kind === "window" ? "]" : isInSelector ? '="' : kind === "expression" && kFunctions.includes(word) ? "(" : "";
  const before = text.slice(0, cursor - prefix.length);
  const start = before + spelled(word, kind, /[=!]~\s*"(?:[^"\\]|\\.)*$/.test(before)) + ending;
  return [start + (rest.startsWith(ending) ? rest.slice(ending.length) : rest), start.length];
}
