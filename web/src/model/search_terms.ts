// SPDX-License-Identifier: Apache-2.0
//
// The search boxes of the Logs and Traces pages take words, "quoted phrases" and key=value pairs. All must match.

export interface SearchTerms {
  texts: string[];
  /** As "key=value". */
  pairs: string[];
}

export function parseTerms(typed: string): SearchTerms {
  const terms: SearchTerms = { texts: [], pairs: [] };
  for (const [, key, quoted, bare] of typed.matchAll(/(?:([\w.-]+)=(?=\S))?(?:"([^"]*)"?|(\S+))/g)) {
    const value = quoted ?? bare ?? "";
    if (key !== undefined) terms.pairs.push(`${key}=${value}`);
    else if (value !== "") terms.texts.push(value);
  }
  return terms;
}

/** The term that finds this pair; null if the box cannot express it. */
export function pairTerm(key: string, value: string): string | null {
  if (!/^[\w.-]+$/.test(key) || /["\n]/.test(value)) return null;
  return /^\S+$/.test(value) ? `${key}=${value}` : `${key}="${value}"`;
}

/** Splits `text` so that the parts at odd positions are occurrences of `words`, in any case. */
export function splitAtWords(text: string, words: string[]): string[] {
  if (words.length === 0) return [text];
  const escaped = words.map((word) => word.replace(/[.*+?^${}()|[\]\\]/g, "\\$&"));
  return text.split(new RegExp(`(${escaped.join("|")})`, "i"));
}

/** A path with a query in which names may repeat. Omits empty values. */
export function withRepeatedParams(path: string, params: Record<string, string | string[]>): string {
  const pairs = Object.entries(params).flatMap(([name, values]) => [values].flat().map((value) => [name, value]));
  const search = new URLSearchParams(pairs.filter(([, value]) => value !== "")).toString();
  return search === "" ? path : `${path}?${search}`;
}
