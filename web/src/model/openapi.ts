// SPDX-License-Identifier: Apache-2.0
//
// Reads an OpenAPI 3 document for the API page: its operations, and their schemas as rows and as sample values. The
// document comes from a service, so any part may be missing, of the wrong type, or recursive.

type Fields = Record<string, unknown>;

export interface Parameter {
  name: string;
  /** "path", "query" or "header". */
  place: string;
  required: boolean;
  type: string;
  description: string;
  example: string;
}

export interface Operation {
  /** "POST /api/orders" */
  key: string;
  method: string;
  path: string;
  description: string;
  parameters: Parameter[];
  body: { type: string; schema: unknown; example: unknown } | null;
  responses: { status: string; description: string; schema: unknown }[];
}

export interface SchemaRow {
  depth: number;
  name: string;
  type: string;
  required: boolean;
  description: string;
}

const kMethods = ["get", "post", "put", "patch", "delete", "head", "options"];
/** Limits on one schema's rows or sample, which references can make exponentially large. */
const kMaxNodes = 400;
const kMaxDepth = 8;
const kSampleStrings = new Map([
  ["date-time", "2026-01-01T00:00:00Z"],
  ["date", "2026-01-01"],
  ["duration", "1s"],
  ["int64", "1"],
  ["uint64", "1"],
  ["byte", ""],
  ["uuid", "00000000-0000-4000-8000-000000000000"],
]);

const fieldsOf = (value: unknown): Fields => (typeof value === "object" && value !== null && !Array.isArray(value) ? (value as Fields) : {});
const listOf = (value: unknown): unknown[] => (Array.isArray(value) ? value : []);
const textOf = (value: unknown): string => (["string", "number", "boolean"].includes(typeof value) ? String(value) : "");

/** Follows references within the document. Other documents are never fetched. */
function resolve(document: unknown, value: unknown): Fields {
  let fields = fieldsOf(value);
  for (let hops = 0; typeof fields["$ref"] === "string"; hops++) {
    if (hops === kMaxDepth || !fields["$ref"].startsWith("#/")) return {};
    const steps = fields["$ref"].slice(2).split("/");
    fields = steps.reduce((at, step) => fieldsOf(at[step.replaceAll("~1", "/").replaceAll("~0", "~")]), fieldsOf(document));
  }
  return fields;
}

/** Walks one schema, within the limits. */
class SchemaWalk {
  private nodes = 0;
  readonly rows: SchemaRow[] = [];

  constructor(private readonly document: unknown) {}

  /** Merges allOf, and takes the first alternative of oneOf and anyOf. */
  flat(schema: unknown, depth = 0): Fields {
    const own = resolve(this.document, schema);
    const parts = [...listOf(own["allOf"]), ...listOf(own["oneOf"] ?? own["anyOf"]).slice(0, 1)];
    if (parts.length === 0 || depth > kMaxDepth || ++this.nodes > kMaxNodes) return own;
    const all = [...parts.map((part) => this.flat(part, depth + 1)), own];
    const properties = Object.fromEntries(all.flatMap((part) => Object.entries(fieldsOf(part["properties"]))));
    const merged = Object.fromEntries(all.flatMap((part) => Object.entries(part)));
    return { ...merged, properties, required: all.flatMap((part) => listOf(part["required"])) };
  }

  static typeOf(flat: Fields): string {
    const declared = [flat["type"]].flat().find((type) => typeof type === "string" && type !== "null");
    return textOf(declared) || (Object.keys(fieldsOf(flat["properties"])).length > 0 ? "object" : "any");
  }

  describe(flat: Fields, depth = 0): string {
    const type = SchemaWalk.typeOf(flat);
    if (type === "array" && depth < kMaxDepth) return `array of ${this.describe(this.flat(flat["items"]), depth + 1)}`;
    if (listOf(flat["enum"]).length > 0) return listOf(flat["enum"]).map(textOf).join(" | ");
    return textOf(flat["format"]) === "" ? type : `${type} (${textOf(flat["format"])})`;
  }

  /** `above` holds the properties of the enclosing objects, by which recursion is recognised. */
  private propertiesOf(flat: Fields, above: unknown[]): [string, unknown][] {
    const properties = Object.entries(fieldsOf(flat["properties"]));
    return above.length >= kMaxDepth || above.includes(properties[0]?.[1]) ? [] : properties;
  }

  addRows(schema: unknown, above: unknown[]): void {
    let flat = this.flat(schema);
    for (let depth = 0; SchemaWalk.typeOf(flat) === "array" && depth < kMaxDepth; depth++) flat = this.flat(flat["items"]);
    const properties = this.propertiesOf(flat, above);
    for (const [name, property] of properties) {
      if (++this.nodes > kMaxNodes) return;
      const own = this.flat(property);
      const required = listOf(flat["required"]).includes(name);
      this.rows.push({ depth: above.length, name, type: this.describe(own), required, description: textOf(own["description"]) });
      this.addRows(property, [...above, properties[0]![1]]);
    }
  }

  sample(schema: unknown, above: unknown[]): unknown {
    const flat = this.flat(schema);
    const given = flat["example"] ?? listOf(flat["examples"])[0] ?? flat["const"] ?? flat["default"] ?? listOf(flat["enum"])[0];
    if (given !== undefined) return given;
    const type = SchemaWalk.typeOf(flat);
    if (type === "string") return kSampleStrings.get(textOf(flat["format"])) ?? "string";
    if (type === "integer" || type === "number") return typeof flat["minimum"] === "number" ? Math.max(1, flat["minimum"]) : 1;
    if (type === "boolean") return false;
    if (type === "array") return above.length >= kMaxDepth ? [] : [this.sample(flat["items"], [...above, null])];
    const properties = this.propertiesOf(flat, above);
    const writable = properties.filter(([, one]) => ++this.nodes <= kMaxNodes && this.flat(one)["readOnly"] !== true);
    return Object.fromEntries(writable.map(([name, one]) => [name, this.sample(one, [...above, properties[0]![1]])]));
  }
}

export function schemaRows(document: unknown, schema: unknown): { type: string; rows: SchemaRow[] } {
  const walk = new SchemaWalk(document);
  const type = walk.describe(walk.flat(schema));
  walk.addRows(schema, []);
  return { type, rows: walk.rows };
}

/** A body to start from, in the operation's content type. */
export function sampleBody(document: unknown, { body }: Operation): string {
  if (body === null) return "";
  const sample = body.example ?? new SchemaWalk(document).sample(body.schema, []);
  if (body.type.includes("json")) return JSON.stringify(sample, null, 2);
  const pairs = Object.entries(fieldsOf(sample)).map(([name, value]) => [name, textOf(value)]);
  return body.type === "application/x-www-form-urlencoded" ? new URLSearchParams(pairs).toString() : "";
}

function parametersOf(document: unknown, declared: unknown[]): Parameter[] {
  const parameters = declared.map((entry): Parameter => {
    const fields = resolve(document, entry);
    const walk = new SchemaWalk(document);
    const schema = walk.flat(fields["schema"]);
    return {
      name: textOf(fields["name"]),
      place: textOf(fields["in"]),
      required: fields["required"] === true,
      type: walk.describe(schema),
      description: textOf(fields["description"] ?? schema["description"]),
      example: textOf(fields["example"] ?? schema["example"]),
    };
  });
  // An operation's parameter replaces its path's parameter of the same name.
  const distinct = new Map(parameters.map((parameter) => [`${parameter.place} ${parameter.name}`, parameter]));
  return [...distinct.values()].filter(({ name, place }) => name !== "" && ["path", "query", "header"].includes(place));
}

function contentOf(holder: Fields): Operation["body"] {
  const contents = Object.entries(fieldsOf(holder["content"]));
  const [type, content] = contents.find(([name]) => name.includes("json")) ?? contents[0] ?? [];
  return type === undefined ? null : { type, schema: fieldsOf(content)["schema"], example: fieldsOf(content)["example"] };
}

/** Sorted by path. */
export function operationsOf(document: unknown): Operation[] {
  const paths = Object.entries(fieldsOf(fieldsOf(document)["paths"])).sort(([a], [b]) => a.localeCompare(b));
  return paths.flatMap(([path, entry]) => {
    const item = resolve(document, entry);
    return kMethods
      .filter((name) => name in item)
      .map((name): Operation => {
        const fields = fieldsOf(item[name]);
        const method = name.toUpperCase();
        const responses = Object.entries(fieldsOf(fields["responses"])).map(([status, declared]) => {
          const response = resolve(document, declared);
          return { status, description: textOf(response["description"]), schema: contentOf(response)?.schema };
        });
        return {
          key: `${method} ${path}`,
          method,
          path,
          // As in Markdown, a single line break does not end a paragraph.
          description: [textOf(fields["summary"]), textOf(fields["description"]).replace(/(?<!\n)\n(?!\n|\s*[-*] )/g, " ")].join("\n").trim(),
          parameters: parametersOf(document, [...listOf(item["parameters"]), ...listOf(fields["parameters"])]),
          body: contentOf(resolve(document, fields["requestBody"])),
          responses,
        };
      });
  });
}
