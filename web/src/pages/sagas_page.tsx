// SPDX-License-Identifier: Apache-2.0
//
// #/sagas?state=&service=&saga=: the sagas of all services, newest first.
import { useState } from "preact/hooks";
import { useApi } from "../hooks";
import { hashOf, withParams, type Address } from "../model/address";
import { plural } from "../model/format";
import { kSagaStates, type Saga } from "../model/sagas";
import { ActionButton } from "../parts/action";
import { DataTable } from "../parts/data_table";
import { MoreEntries, TimeMs, useDone } from "../parts/entries";
import { Live, PageHead, Tabs } from "../parts/live";
import { UnknownPage } from "../parts/notice";
import { SagaPage, SagaState } from "./saga_page";

export function SagasPage({ address }: { address: Address }) {
  const [service, id, extra] = address.path;
  if (service === undefined) return <SagaList params={address.params} />;
  if (id === undefined || extra !== undefined) return <UnknownPage address={address} />;
  return <SagaPage key={address.hash} service={service} id={id} />;
}

interface Changed {
  sagas: { id: string; error?: string }[];
}

function describeRetries({ sagas }: Changed): string {
  const failed = sagas.filter((saga) => saga.error !== undefined);
  const text = `Retried ${plural(sagas.length - failed.length, "saga")}.`;
  return failed[0] === undefined ? text : `${text} ${failed.length} failed; ${failed[0].id}: ${failed[0].error}`;
}

function SagaList({ params }: { params: URLSearchParams }) {
  const state = params.get("state") ?? "";
  const scope = { service: params.get("service") ?? "", saga: params.get("saga") ?? "" };
  const [limit, setLimit] = useState(100);
  const path = withParams("/api/sagas", { ...scope, state, limit });
  const loaded = useApi<{ sagas: Saga[]; more: boolean; warnings?: string[] }>(path);
  const [notice, report] = useDone();
  const retry = state === "stuck" && (loaded.data?.sagas.length ?? 0) > 0 && (
    <ActionButton<Changed>
      path="/api/sagas/retry"
      body={{ ...scope, all: true }}
      label="Retry all"
      subject="stuck sagas"
      confirm="Each saga in this list tries its stuck step again."
      onDone={(changed) => {
        report(describeRetries(changed));
        loaded.reload();
      }}
    />
  );
  const tabs = ["", ...kSagaStates].map((name) => ({
    text: name === "" ? "All" : name.charAt(0).toUpperCase() + name.slice(1),
    hash: hashOf(["sagas"], { ...scope, state: name }),
    current: name === state,
  }));
  return (
    <>
      <PageHead title="Sagas" actions={retry}>
        {(scope.service !== "" || scope.saga !== "") && (
          <>
            Only {scope.saga} sagas{scope.service !== "" && ` of ${scope.service}`}.{" "}
            <a href={hashOf(["sagas"], { state })}>Show all</a>
          </>
        )}
      </PageHead>
      <Tabs label="State" tabs={tabs} />
      {notice}
      <Live loaded={loaded} what="sagas" part="service">
        {({ sagas, more, warnings }) => (
          <div class="stack">
            {warnings && <p class="stale">The list may be incomplete: {warnings.join("; ")}</p>}
            <SagaTable sagas={sagas} empty={state === "" ? "No running service has sagas." : `No saga is ${state}.`} />
            {more && <MoreEntries limit={limit} onLimit={setLimit} />}
          </div>
        )}
      </Live>
    </>
  );
}

function SagaTable({ sagas, empty }: { sagas: Saga[]; empty: string }) {
  return (
    <DataTable
      label="Sagas"
      rows={sagas}
      rowKey={(saga) => `${saga.service} ${saga.id}`}
      empty={empty}
      columns={[
        { title: "ID", cell: (saga) => <a href={hashOf(["sagas", saga.service, saga.id])}>{saga.id}</a> },
        { title: "State", cell: (saga) => <SagaState saga={saga} /> },
        { title: "Reason", minor: true, cell: (saga) => saga.reason || null },
        { title: "Saga", minor: true, cell: (saga) => `${saga.saga} v${saga.version} in ${saga.service}` },
        { title: "Changed", minor: true, cell: (saga) => <TimeMs ms={saga.changed_ms} /> },
      ]}
    />
  );
}
