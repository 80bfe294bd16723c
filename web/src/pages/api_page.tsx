// SPDX-License-Identifier: Apache-2.0
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { useApi } from "../hooks";
import { hashOf, type Address } from "../model/address";
import { plural } from "../model/format";
import { operationsOf, schemaRows, type Operation } from "../model/openapi";
import { Choice } from "../parts/fields";
import { Card, Live, PageHead } from "../parts/live";
import { Trial, type Description } from "../parts/trial_form";
import "../style/api.css";

const kTargetsRefreshMs = 5000;
const kMaxListedOperations = 300;
const kAnyRequest: Operation = { key: "any", method: "GET", path: "/", description: "", parameters: [], body: null, responses: [] };

interface Target {
  name: string;
  instances: string[];
}

export function ApiPage({ address }: { address: Address }) {
  const loaded = useApi<{ targets: Target[] }>("/api/catalog", kTargetsRefreshMs);
  return (
    <>
      <PageHead title="API" />
      <Live loaded={loaded} what="services" part="registry">
        {({ targets }) => <Targets targets={targets} params={address.params} />}
      </Live>
    </>
  );
}

function Targets({ targets, params }: { targets: Target[]; params: URLSearchParams }) {
  const service = params.get("service") ?? targets[0]?.name;
  if (service === undefined) return <p class="empty">No service is registered.</p>;
  const instances = targets.find(({ name }) => name === service)?.instances ?? [];
  // A restarted service has new instances, on new ports.
  const instance = instances.find((id) => id === params.get("instance")) ?? instances[0] ?? "";
  const operation = params.get("operation") ?? "";
  const go = (change: Record<string, string>) => (location.hash = hashOf(["api"], { service, ...change }));
  return (
    <>
      <div class="search">
        <Choice label="Service" value={service} options={targets.map(({ name }) => name)} onChange={(name) => go({ service: name })} />
        {instances.length > 1 && <Choice label="Instance" value={instance} options={instances} onChange={(id) => go({ instance: id, operation })} />}
      </div>
      <Catalog key={service} service={service} instance={instance} chosen={operation} />
    </>
  );
}

function Catalog({ service, instance, chosen }: { service: string; instance: string; chosen: string }) {
  const loaded = useApi<Description>(`/api/catalog/${encodeURIComponent(service)}?instance=${encodeURIComponent(instance)}`, null);
  const operations = useMemo(() => operationsOf(loaded.data?.document), [loaded.data]);
  const operation = operations.find(({ key }) => key === chosen) ?? (chosen === "" ? operations[0] : undefined) ?? kAnyRequest;
  const panel = useRef<HTMLDivElement>(null);
  const focusPanel = useRef(false);
  useEffect(() => {
    if (focusPanel.current) panel.current?.focus();
    focusPanel.current = false;
  }, [chosen]);
  const choose = (key: string) => (key === chosen ? panel.current?.focus() : (focusPanel.current = true));
  const linkTo = (key: string) => hashOf(["api"], { service, instance, operation: key });
  return (
    <Live loaded={loaded} what="operations" part={`API of ${service}`}>
      {(description) => (
        <div class="catalog">
          <Operations operations={operations} description={description} current={operation.key} linkTo={linkTo} onChoose={choose} onReload={loaded.reload} />
          <div class="stack operation-panel" ref={panel} tabIndex={-1}>
            <Card title={operation === kAnyRequest ? "Any request" : operation.key}>
              {operation.description !== "" && <p class="description">{operation.description}</p>}
              <Trial key={operation.key} target={service} description={description} operation={operation} />
            </Card>
            <Schemas document={description.document} operation={operation} />
          </div>
        </div>
      )}
    </Live>
  );
}

interface OperationsProps {
  operations: Operation[];
  description: Description;
  current: string;
  linkTo: (key: string) => string;
  onChoose: (key: string) => void;
  onReload: () => void;
}

function Operations({ operations, description, current, linkTo, onChoose, onReload }: OperationsProps) {
  const [filter, setFilter] = useState("");
  const words = filter.toLowerCase().split(/\s+/);
  const found = operations.filter((one) => words.every((word) => `${one.key} ${one.description}`.toLowerCase().includes(word)));
  const source = description.source === "reflection" ? "by gRPC reflection" : "from OpenAPI";
  const reload = (
    <button type="button" class="quiet" onClick={onReload}>
      Reload
    </button>
  );
  return (
    <Card title={description.source === undefined ? "No description" : `${plural(operations.length, "operation")} ${source}`} actions={reload}>
      {description.problem !== undefined && <p class="stale">{description.problem}</p>}
      {operations.length > 0 && (
        <input type="search" aria-label="Filter operations" placeholder="Filter" value={filter} onInput={(event) => setFilter(event.currentTarget.value)} />
      )}
      <nav class="operations" aria-label="Operations">
        {[...found.slice(0, kMaxListedOperations), kAnyRequest].map(({ key, method, path }) => (
          <a key={key} href={linkTo(key)} aria-current={key === current ? "true" : undefined} onClick={() => onChoose(key)}>
            <span class="method">{key === kAnyRequest.key ? "" : method}</span> <span>{key === kAnyRequest.key ? "Any request" : path}</span>
          </a>
        ))}
      </nav>
      {found.length > kMaxListedOperations && <p class="muted">Filter to see the other {found.length - kMaxListedOperations}.</p>}
    </Card>
  );
}

function Schemas({ document, operation }: { document: unknown; operation: Operation }) {
  const parts = operation.responses.map(({ status, description, schema }) => ({
    title: `${status === "default" ? "Any other response" : `Response ${status}`}${description === "" ? "" : `: ${description}`}`,
    schema,
  }));
  if (operation.body !== null) parts.unshift({ title: `Request body: ${operation.body.type}`, schema: operation.body.schema });
  const described = parts.filter(({ schema }) => schema !== undefined);
  if (described.length === 0) return null;
  return (
    <Card title="Schemas" class="schemas">
      {described.map(({ title, schema }) => {
        const { type, rows } = schemaRows(document, schema);
        return (
          <section key={title}>
            <h3>
              {title} <span class="muted">{type}</span>
            </h3>
            <ul>
              {rows.map((row, index) => (
                <li key={index} style={{ paddingLeft: `${row.depth * 1.2}em` }}>
                  <code>{row.name}</code>{" "}
                  <span class="muted">
                    {row.type}
                    {row.required && ", required"}
                  </span>{" "}
                  {row.description}
                </li>
              ))}
            </ul>
          </section>
        );
      })}
    </Card>
  );
}
