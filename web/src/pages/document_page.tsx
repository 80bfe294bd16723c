// SPDX-License-Identifier: Apache-2.0
//
// #/config/{namespace}/{group}/{id}: one configuration document with its reach, history and schemas.
import { useState } from "preact/hooks";
import { getAs } from "../api";
import { useApi, usePolled } from "../hooks";
import { hasContent, reachOf, type Change, type Content, type DocumentStatus } from "../model/config";
import { ActionButton, Dialog } from "../parts/action";
import { DataTable } from "../parts/data_table";
import { DiffView } from "../parts/diff_view";
import { DocumentEditor, type Draft } from "../parts/document_editor";
import { apiPath, TimeMs, useDone } from "../parts/entries";
import { GrayCard } from "../parts/gray_release";
import { Card, Live, PageHead } from "../parts/live";
import { Status } from "../parts/small";

interface PartProps {
  /** The document's path in the API. */
  path: string;
  status: DocumentStatus;
  onDone: (text: string) => void;
}

function describeVersion(status: DocumentStatus): string {
  if (status.revision === 0) return "not published";
  return status.version === 0 ? "written directly to the registry" : `version ${status.version}`;
}

export function DocumentPage({ parts }: { parts: string[] }) {
  const path = apiPath("config", "documents", ...parts);
  const loaded = useApi<DocumentStatus>(`${path}/status`, 1000);
  const history = useApi<{ changes: Change[] }>(`${path}/history`);
  const [draft, setDraft] = useState<Draft | null>(null);
  const [notice, report] = useDone();
  const onDone = (text: string) => {
    report(text);
    loaded.reload();
    history.reload();
  };
  const close = (done?: string) => {
    setDraft(null);
    onDone(done ?? "Discarded your edits.");
  };
  return (
    <>
      <PageHead title={parts.join("/")}>{loaded.data && describeVersion(loaded.data)}</PageHead>
      {notice}
      <Live loaded={loaded} what="the document" part="registry">
        {(status) => (
          <div class="stack">
            {status.gray && (
              <GrayCard key={status.gray.version} gray={status.gray} followers={status.instances} {...{ path, onDone }} />
            )}
            {draft === null ? (
              <Text {...{ path, status, onDone }} onEdit={setDraft} />
            ) : (
              <DocumentEditor {...{ path, status }} initial={draft} onClose={close} />
            )}
            <Card title="Reach">
              <Reach status={status} />
            </Card>
            <Card title="History">
              <Live loaded={history} what="the history" part="registry">
                {({ changes }) => <History {...{ path, status, changes, onDone }} />}
              </Live>
            </Card>
            <Schemas path={path} />
          </div>
        )}
      </Live>
    </>
  );
}

const kUnpublished: Draft = { format: "yaml", text: "", revision: 0 };

function Text({ path, status, onDone, onEdit }: PartProps & { onEdit: (draft: Draft) => void }) {
  const exists = status.revision !== 0;
  const { data, error } = usePolled(
    `${path} ${status.revision}`,
    async (signal) => (exists ? getAs<Draft>(path, signal) : kUnpublished),
    (_, failures) => (failures > 0 ? 5000 : null),
  );
  const actions = status.gray === undefined && (
    <div class="actions">
      <button type="button" disabled={data === null} onClick={() => data && onEdit(data)}>
        {exists ? "Edit" : "Create"}
      </button>
      {exists && (
        <ActionButton
          path={`${path}/delete`}
          body={{ if_revision: status.revision }}
          label="Delete"
          subject="the document"
          confirm="The instances return to their defaults. A rollback restores the document."
          danger
          onDone={() => onDone("Deleted the document.")}
        />
      )}
    </div>
  );
  return (
    <Card title={exists && data ? `Text (${data.format})` : "Text"} actions={actions}>
      {error && <p class="failure">{error.message}</p>}
      {!exists && <p class="empty">The document does not exist, so its instances use their defaults.</p>}
      {exists && data && (
        <pre class="text document-text" tabIndex={0}>
          {data.text}
        </pre>
      )}
    </Card>
  );
}

const kReachTones = { current: "good", gray: "warn", pending: "warn", rejected: "bad" } as const;

function Reach({ status }: { status: DocumentStatus }) {
  return (
    <DataTable
      label="Reach"
      rows={status.instances.map((one, index) => ({ ...one, index, state: reachOf(status, one) }))}
      rowKey={(one) => String(one.index)}
      empty="No running instance follows this document."
      columns={[
        { title: "Instance", cell: (one) => one.instance },
        { title: "Version", cell: (one) => one.version || <span class="none">–</span> },
        { title: "State", cell: (one) => <Status tone={kReachTones[one.state]}>{one.state}</Status> },
        {
          title: "Detail",
          minor: true,
          cell: (one) =>
            one.rejected?.reason ?? (one.gray_version > 0 ? `${one.errors} of ${one.requests} requests failed` : null),
        },
      ]}
    />
  );
}

function History({ path, status, changes, onDone }: PartProps & { changes: Change[] }) {
  const [viewed, setViewed] = useState<number | null>(null);
  const actions = ({ version }: Change) => (
    <div class="actions">
      <button type="button" aria-label={`View version ${version}`} onClick={() => setViewed(version)}>
        View
      </button>
      {version !== status.version && status.gray === undefined && (
        <ActionButton
          path={`${path}/rollback`}
          body={{ version, if_revision: status.revision }}
          label="Roll back"
          subject={`to version ${version}`}
          confirm={<Version key={status.revision} {...{ path, version }} />}
          onDone={() => onDone(`Published the text of version ${version} again.`)}
        />
      )}
    </div>
  );
  const describe = (one: Change) =>
    one.action.replaceAll("_", " ") + (one.source_version > 0 ? ` (version ${one.source_version})` : "");
  return (
    <>
      <DataTable
        label="History"
        rows={changes}
        rowKey={(one) => String(one.version)}
        empty="No changes yet."
        columns={[
          { title: "Version", cell: (one) => one.version },
          { title: "Change", cell: describe },
          { title: "Time", cell: (one) => <TimeMs ms={one.time_ms} /> },
          { title: "Author", minor: true, cell: (one) => one.author || null },
          { title: "Comment", minor: true, cell: (one) => one.comment || null },
          { title: "", minor: true, cell: (one) => (hasContent(one) ? actions(one) : null) },
        ]}
      />
      {viewed !== null && (
        <Dialog title={`Version ${viewed}`} onClose={() => setViewed(null)} onSubmit={() => setViewed(null)}>
          <Version path={path} version={viewed} />
          <div class="dialog-buttons">
            <button type="submit">Close</button>
          </div>
        </Dialog>
      )}
    </>
  );
}

function Version({ path, version }: { path: string; version: number }) {
  const content = useApi<Content>(`${path}?version=${version}`, null);
  const diff = useApi<{ diff: string }>(`${path}/diff?to=${version}`, null);
  const error = content.error ?? diff.error;
  return (
    <div class="stack">
      {error && <p class="failure">{error.message}</p>}
      <pre class="text">{content.data?.text}</pre>
      <h3>Compared with the current text</h3>
      {diff.data && <DiffView diff={diff.data.diff} />}
    </div>
  );
}

function Schemas({ path }: { path: string }) {
  const loaded = useApi<{ schemas: Record<string, unknown> }>(`${path}/schemas`, 10_000);
  const schemas = Object.entries(loaded.data?.schemas ?? {});
  return (
    <Card title="Schemas">
      {loaded.data && schemas.length === 0 && <p class="empty">No schema, so only the syntax is checked.</p>}
      {schemas.map(([name, schema]) => (
        <details key={name}>
          <summary>{name === "operator" ? "Set by an operator" : `Published by a service (${name})`}</summary>
          <pre class="text" tabIndex={0}>
            {JSON.stringify(schema, null, 2)}
          </pre>
        </details>
      ))}
    </Card>
  );
}
