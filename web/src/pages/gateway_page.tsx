// SPDX-License-Identifier: Apache-2.0
//
// #/gateway (routes), #/gateway/upstreams and #/gateway/mechanisms?kind=: what the gateway does right now.
import { useApi } from "../hooks";
import { hashOf, type Address } from "../model/address";
import { formatDuration, plural } from "../model/format";
import {
  effectOfOff,
  inWords,
  mechanismsOfRoute,
  toneOf,
  upstreamsOf,
  worstFirst,
  type GatewayRoute,
  type Mechanism,
} from "../model/gateway";
import { ActionButton } from "../parts/action";
import { DataTable } from "../parts/data_table";
import { useDone } from "../parts/entries";
import { Card, Live, PageHead, Tabs } from "../parts/live";
import { UnknownPage } from "../parts/notice";
import { Status } from "../parts/small";

const kSections = { routes: "Routes", upstreams: "Upstreams", mechanisms: "Limits, breakers and switches" };

export function GatewayPage({ address }: { address: Address }) {
  const [section = "routes", extra] = address.path;
  if (!Object.hasOwn(kSections, section) || extra !== undefined) return <UnknownPage address={address} />;
  return <Gateway section={section} kind={address.params.get("kind") ?? ""} />;
}

function Gateway({ section, kind }: { section: string; kind: string }) {
  const listed = useApi<{ routes: GatewayRoute[] }>("/api/gateway/routes", 5000);
  const loaded = useApi<{ mechanisms: Mechanism[] }>("/api/gateway/mechanisms");
  const [notice, report] = useDone();
  const onDone = (text: string) => {
    report(text);
    loaded.reload();
  };
  const tabs = Object.entries(kSections).map(([name, text]) => ({
    text,
    hash: hashOf(["gateway", name]),
    current: name === section,
  }));
  const content = (routes: GatewayRoute[], mechanisms: Mechanism[]) => {
    if (section === "routes") return <Routes {...{ routes, mechanisms }} />;
    if (section === "upstreams") return <Upstreams {...{ routes, mechanisms, onDone }} />;
    return <AllMechanisms {...{ mechanisms, kind, onDone }} />;
  };
  return (
    <>
      <PageHead title="Gateway">{listed.data && plural(listed.data.routes.length, "route")}</PageHead>
      <Tabs label="Gateway" tabs={tabs} />
      {notice}
      <Live loaded={loaded} what="the gateway's state" part="gateway">
        {({ mechanisms }) => listed.data && content(listed.data.routes, mechanisms)}
      </Live>
    </>
  );
}

function State({ mechanism }: { mechanism: Mechanism }) {
  return <Status tone={toneOf(mechanism)}>{mechanism.position === "off" ? "off" : inWords(mechanism.state)}</Status>;
}

/** The worst mechanism of each kind. */
function Protection({ mechanisms }: { mechanisms: Mechanism[] }) {
  const worst = worstFirst(mechanisms).filter((one, at, all) => all.findIndex(({ kind }) => kind === one.kind) === at);
  return (
    <span class="inline-list">
      {worst.map((one) => (
        <span key={one.kind}>
          <a href={hashOf(["gateway", "mechanisms"], { kind: one.kind })}>{inWords(one.kind)}</a>{" "}
          <State mechanism={one} />
        </span>
      ))}
    </span>
  );
}

function Routes({ routes, mechanisms }: { routes: GatewayRoute[]; mechanisms: Mechanism[] }) {
  const upstream = (route: GatewayRoute) => {
    if (route.service === "") return route.url || <span class="none">the gateway itself</span>;
    return <a href={hashOf(["services", route.service])}>{route.service}</a>;
  };
  const protection = (route: GatewayRoute) => {
    const own = mechanismsOfRoute(route, mechanisms);
    return own.length === 0 ? null : <Protection mechanisms={own} />;
  };
  return (
    <DataTable
      label="Routes"
      rows={routes}
      rowKey={(route) => route.id}
      empty="The gateway has no routes. Add them under gateway.routes in the project file."
      columns={[
        {
          title: "Route",
          cell: (route) => (
            <>
              <code>{route.id}</code>
              {!route.id.includes(route.path) && <span class="tag">{route.path}</span>}
              {route.is_prefix && <span class="tag">prefix</span>}
            </>
          ),
        },
        { title: "Upstream", cell: upstream },
        { title: "Deadline", minor: true, cell: (route) => formatDuration(route.deadline_ms * 1000) },
        { title: "Limits and breakers", minor: true, cell: protection },
      ]}
    />
  );
}

interface TableProps {
  mechanisms: Mechanism[];
  onDone: (text: string) => void;
}

function Upstreams({ routes, mechanisms, onDone }: TableProps & { routes: GatewayRoute[] }) {
  const upstreams = upstreamsOf(routes, mechanisms);
  return (
    <div class="stack">
      <p class="muted">The gateway lists an upstream's instances from its first request or health check on.</p>
      {upstreams.map((upstream) => (
        <Card key={upstream.name} title={`${upstream.name} · ${plural(upstream.routes, "route")}`}>
          <MechanismTable mechanisms={upstream.mechanisms} onDone={onDone} />
        </Card>
      ))}
    </div>
  );
}

function AllMechanisms({ mechanisms, kind, onDone }: TableProps & { kind: string }) {
  const kinds = [...new Set([...mechanisms.map((one) => one.kind), kind])].filter((name) => name !== "").sort();
  const shown = mechanisms.filter((one) => kind === "" || one.kind === kind);
  const differs = (position: string) => shown.some((one) => one.position !== "" && one.position !== position);
  const positions = kind !== "" && shown.length > 1 ? ["on", "off"].filter(differs) : [];
  const choose = (chosen: string) => (location.hash = hashOf(["gateway", "mechanisms"], { kind: chosen }));
  return (
    <>
      <div class="toolbar">
        <select aria-label="Kind" value={kind} onChange={(event) => choose(event.currentTarget.value)}>
          <option value="">All kinds</option>
          {kinds.map((name) => (
            <option key={name} value={name}>
              {inWords(name)}
            </option>
          ))}
        </select>
        {positions.map((position) => (
          <Switch key={position} name="" {...{ kind, position, onDone }} />
        ))}
      </div>
      <MechanismTable mechanisms={worstFirst(shown)} onDone={onDone} />
    </>
  );
}

/** An empty name stands for all mechanisms of the kind. */
function Switch(props: { kind: string; name: string; position: string; onDone: (text: string) => void }) {
  const { kind, name, position } = props;
  const subject = name === "" ? `(${inWords(kind)})` : `${inWords(kind)} ${name}`;
  const label = position === "purge" ? "Purge" : `Switch ${name === "" ? "all " : ""}${position}`;
  const effects: Record<string, string> = {
    off: `${effectOfOff(kind)} The switch lasts until the gateway restarts.`,
    purge: "All cached responses are dropped.",
  };
  return (
    <ActionButton
      {...{ label, subject }}
      path="/api/gateway/switch"
      body={{ kind, name, position }}
      confirm={effects[position]}
      danger={position === "off"}
      onDone={() => props.onDone(`Set ${inWords(kind)} ${name === "" ? "everywhere" : name} to ${position}.`)}
    />
  );
}

function MechanismTable({ mechanisms, onDone }: TableProps) {
  const details = (one: Mechanism) =>
    [one.reason, ...Object.entries(one.details).map(([name, value]) => `${inWords(name)}: ${value}`)]
      .filter((part) => part !== "")
      .join("; ") || null;
  const switches = ({ kind, name, position }: Mechanism) =>
    position === "" ? null : (
      <div class="actions">
        <Switch {...{ kind, name, onDone }} position={position === "on" ? "off" : "on"} />
        {kind === "cache" && <Switch {...{ kind, name, onDone }} position="purge" />}
      </div>
    );
  return (
    <DataTable
      label="Mechanisms"
      rows={mechanisms}
      rowKey={(one) => `${one.kind} ${one.name}`}
      empty="Nothing yet. A circuit breaker appears with its route's first request."
      columns={[
        { title: "Name", cell: (one) => <code>{one.name}</code> },
        { title: "Kind", minor: true, cell: (one) => inWords(one.kind) },
        { title: "State", cell: (one) => <State mechanism={one} /> },
        { title: "Detail", minor: true, cell: details },
        { title: "", minor: true, cell: switches },
      ]}
    />
  );
}
