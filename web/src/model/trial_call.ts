// SPDX-License-Identifier: Apache-2.0
//
// A call that is tried on the API page: from the form's fields to the body of /api/catalog/{target}/call, and to a
// command line.
import type { Parameter } from "./openapi";

export interface Header {
  name: string;
  value: string;
}

export interface TrialCall {
  instance: string;
  method: string;
  path: string;
  headers: Header[];
  body: string;
  grpc: boolean;
}

export interface TrialResponse {
  status: number;
  headers: Header[];
  body: string;
  base64: boolean;
  truncated?: string;
  duration_us: number;
  trace_id?: string;
}

export interface TrialForm {
  method: string;
  /** May have {variables}. */
  path: string;
  /** By the position of the parameter. */
  values: string[];
  /** One "Name: value" a line. */
  headers: string;
  body: string;
}

export const hasBody = (method: string): boolean => method !== "GET" && method !== "HEAD";

/** The call, and what is still wrong with the form, if anything. */
export function callOf(form: TrialForm, parameters: Parameter[]): { call: Omit<TrialCall, "instance" | "grpc">; problem: string } {
  let path = form.path.trim();
  let problem = path.startsWith("/") ? "" : "The path must start with /.";
  const headers: Header[] = [];
  for (const [index, { name, place, required }] of parameters.entries()) {
    const value = form.values[index] ?? "";
    if (value === "") {
      // The service decides about a missing query parameter or header, which may be just what is being tried.
      if (required && place === "path" && path.includes(`{${name}}`)) problem ||= `Enter a value for ${name}.`;
    } else if (place === "path") {
      path = path.replaceAll(`{${name}}`, encodeURIComponent(value));
    } else if (place === "query") {
      path += `${path.includes("?") ? "&" : "?"}${encodeURIComponent(name)}=${encodeURIComponent(value)}`;
    } else {
      headers.push({ name, value });
    }
  }
  for (const line of form.headers.split(/\r?\n/).filter((typed) => typed.trim() !== "")) {
    const [, name, value] = /^\s*([\w!#$%&'*+.^`|~-]+)\s*:(.*)$/.exec(line) ?? [];
    if (name === undefined || value === undefined) problem ||= `Write each header as "Name: value".`;
    else headers.push({ name, value: value.trim() });
  }
  // As a browser does with what is typed into its address bar.
  if (problem === "") path = path.replace(/[^\w.~!$&'()*+,;=:@/?%-]+/g, (text) => encodeURIComponent(text));
  return { call: { method: form.method, path, headers, body: hasBody(form.method) ? form.body : "" }, problem };
}

/** For a POSIX shell. */
function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

/** The call as a curl command, or as grpcurl for a server that speaks only gRPC. */
export function commandOf(call: TrialCall, url: string): string {
  const headers = call.headers.filter(({ name }) => !call.grpc || name.toLowerCase() !== "content-type");
  const parts = headers.map(({ name, value }) => `-H ${quoted(value === "" && !call.grpc ? `${name};` : `${name}: ${value}`)}`);
  if (call.grpc) {
    const last = `${quoted(url.replace(/^\w+:\/\//, ""))} ${quoted(call.path.slice(1))}`;
    return ["grpcurl -plaintext", ...parts, `-d ${quoted(call.body || "{}")}`, last].join(" \\\n  ");
  }
  if (call.body !== "") parts.push(`--data-raw ${quoted(call.body)}`);
  const method = { GET: "", HEAD: " --head" }[call.method] ?? ` -X ${call.method}`;
  return [`curl -i${method} ${quoted(url + call.path)}`, ...parts].join(" \\\n  ");
}

/** Indents JSON without parsing its numbers, which would round large ones. Other text stays as it is. */
export function indented(body: string): string {
  try {
    JSON.parse(body);
  } catch {
    return body;
  }
  let depth = 0;
  const line = (change: number) => `\n${"  ".repeat(Math.min((depth += change), 32))}`;
  return body.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    if (token === "{" || token === "[") return token + line(1);
    if (token === "}" || token === "]") return line(-1) + token;
    return token === "," ? token + line(0) : token === ":" ? ": " : token.trim();
  });
}
