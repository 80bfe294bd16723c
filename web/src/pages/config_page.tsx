// SPDX-License-Identifier: Apache-2.0
//
// #/config: the configuration documents, and those that instances follow but nobody has published.
import { useState } from "preact/hooks";
import { useApi } from "../hooks";
import { hashOf, type Address } from "../model/address";
import { nameOf, partsOf, type DocumentInfo, type Follower } from "../model/config";
import { plural } from "../model/format";
import { DataTable } from "../parts/data_table";
import { TimeMs } from "../parts/entries";
import { Card, Live, PageHead } from "../parts/live";
import { UnknownPage } from "../parts/notice";
import { Status } from "../parts/small";
import { DocumentPage } from "./document_page";

export function ConfigPage({ address }: { address: Address }) {
  if (address.path.length === 0) return <Documents />;
  if (address.path.length !== 3) return <UnknownPage address={address} />;
  return <DocumentPage key={address.path.join("/")} parts={address.path} />;
}

function DocumentLink({ name }: { name: string }) {
  return <a href={hashOf(["config", ...name.split("/")])}>{name}</a>;
}

function Reach({ document, followers }: { document: DocumentInfo; followers: Follower[] }) {
  if (followers.length === 0) return <span class="none">no instance</span>;
  const rejecting = followers.filter((one) => one.rejected !== undefined).length;
  if (rejecting > 0) return <Status tone="bad">rejected by {rejecting}</Status>;
  const current = followers.filter((one) => one.version === document.version).length;
  return (
    <Status tone={current === followers.length ? "good" : "warn"}>
      {current} of {followers.length}
    </Status>
  );
}

function Documents() {
  const loaded = useApi<{ documents: DocumentInfo[] }>("/api/config/documents");
  const reach = useApi<{ instances: Record<string, Follower[]> }>("/api/config/reach");
  const followers = reach.data?.instances ?? {};
  return (
    <>
      <PageHead title="Configuration" actions={<OpenByName />}>
        {loaded.data && plural(loaded.data.documents.length, "document")}
      </PageHead>
      <Live loaded={loaded} what="documents" part="registry">
        {({ documents }) => (
          <div class="stack">
            <DataTable
              label="Documents"
              rows={documents}
              rowKey={nameOf}
              empty="No document has been published."
              columns={[
                { title: "Document", cell: (one) => <DocumentLink name={nameOf(one)} /> },
                {
                  title: "Version",
                  cell: (one) => (
                    <>
                      {one.version === 0 ? "none" : one.version}
                      {one.gray && <span class="tag">gray {one.gray.version}</span>}
                    </>
                  ),
                },
                { title: "Reach", cell: (one) => <Reach document={one} followers={followers[nameOf(one)] ?? []} /> },
                { title: "Changed", minor: true, cell: (one) => <TimeMs ms={one.time_ms} /> },
                { title: "Author", minor: true, cell: (one) => one.author || null },
              ]}
            />
            <Unpublished followers={followers} published={new Set(documents.map(nameOf))} />
          </div>
        )}
      </Live>
    </>
  );
}

function Unpublished({ followers, published }: { followers: Record<string, Follower[]>; published: Set<string> }) {
  const rows = Object.entries(followers).filter(([name]) => !published.has(name));
  if (rows.length === 0) return null;
  return (
    <Card title="Followed, but not published: the instances use their defaults">
      <DataTable
        label="Unpublished documents"
        rows={rows}
        rowKey={([name]) => name}
        empty=""
        columns={[
          { title: "Document", cell: ([name]) => <DocumentLink name={name} /> },
          { title: "Followed by", cell: ([, all]) => [...new Set(all.map((one) => one.service))].join(", ") },
        ]}
      />
    </Card>
  );
}

function OpenByName() {
  const [name, setName] = useState("");
  const parts = partsOf(name);
  const open = (event: Event) => {
    event.preventDefault();
    if (parts !== null) location.hash = hashOf(["config", ...parts]);
  };
  return (
    <form class="actions" onSubmit={open}>
      <input
        aria-label="Name of a new document"
        placeholder="group/name"
        value={name}
        aria-invalid={name !== "" && parts === null}
        onInput={(event) => setName(event.currentTarget.value)}
      />
      <button type="submit" disabled={parts === null}>
        New document
      </button>
    </form>
  );
}
