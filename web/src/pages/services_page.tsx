// SPDX-License-Identifier: Apache-2.0
//
// Every service that the project file expects, worst first. A dashboard without a supervisor shows the registry.
import { useEffect, useState } from "preact/hooks";
import { useApi, useRangeApi } from "../hooks";
import { hashOf, type Address } from "../model/address";
import { formatBytes, formatEstimate } from "../model/chart";
import { formatNumber, plural } from "../model/format";
import { kProjectPath, matching, noteOf, toneOf, type ProjectService } from "../model/project";
import { DataTable, type Column } from "../parts/data_table";
import { Live, PageHead, Tabs } from "../parts/live";
import { cpuText, type Resources } from "../parts/performance";
import { RangePicker, useRange } from "../parts/range_picker";
import { useServiceMap } from "../parts/service_map";
import { MainAction, RunStatus } from "../parts/service_actions";
import { RegistryView } from "./registry_view";
import { ServicePage } from "./service_page";

const kDefaultRange = "15m";

export function ServicesPage({ address }: { address: Address }) {
  const [isSupervised, setSupervised] = useState(true);
  const name = address.path[0];
  if (name !== undefined) return <ServicePage key={name} name={name} />;
  if (!isSupervised) return <RegistryView />;
  if (address.params.get("view") === "registry") return <RegistryView tabs={<Views registry />} />;
  return <ProjectView onMissing={() => setSupervised(false)} />;
}

function Views({ registry = false }: { registry?: boolean }) {
  const tabs = [
    { text: "Project", hash: hashOf(["services"]), current: !registry },
    { text: "Registry", hash: hashOf(["services"], { view: "registry" }), current: registry },
  ];
  return <Tabs label="Views of the services" tabs={tabs} />;
}

function ProjectView({ onMissing }: { onMissing: () => void }) {
  const project = useApi<{ services: ProjectService[] }>(kProjectPath);
  const isMissing = project.error?.failure === "not_found";
  useEffect(() => (isMissing ? onMissing() : undefined), [isMissing]);
  if (isMissing) return null;
  return (
    <>
      <PageHead title="Services" actions={<RangePicker fallback={kDefaultRange} />}>
        {project.data && summaryOf(project.data.services)}
      </PageHead>
      <Views />
      <Live loaded={project} what="services" part="supervisor">
        {({ services }) => <ProjectTable services={services} reload={project.reload} />}
      </Live>
    </>
  );
}

function summaryOf(services: ProjectService[]): string {
  const count = (test: (service: ProjectService) => boolean) => services.filter(test).length;
  const ready = services.reduce((sum, service) => sum + service.ready, 0);
  const sleeping = count(({ state }) => state === "sleeping");
  const failing = count(({ state }) => toneOf(state) === "bad");
  const parts = [plural(services.length, "service"), plural(ready, "ready instance")];
  if (sleeping > 0) parts.push(`${sleeping} sleeping`);
  if (failing > 0) parts.push(`${failing} failing`);
  return parts.join(" · ");
}

function ProjectTable({ services, reload }: { services: ProjectService[]; reload: () => void }) {
  const [filter, setFilter] = useState("");
  const range = useRange(kDefaultRange);
  const map = useServiceMap(range);
  const resources = useRangeApi<{ instances: Resources[] }>("/api/performance/resources", {}, range).data?.instances ?? [];
  const nodes = new Map(map.data?.nodes.map((node) => [node.id, node]));
  const perSecond = (service: ProjectService, key: "rate" | "error_rate") => {
    const value = nodes.get(`service/${service.name}`)?.[key] ?? 0;
    return value > 0 ? formatNumber(value) : null;
  };
  const latency = ({ name }: ProjectService, key: "p50_seconds" | "p99_seconds") => {
    const seconds = nodes.get(`service/${name}`)?.[key];
    return seconds === undefined ? null : formatEstimate(seconds);
  };
  const used = ({ name }: ProjectService, key: "cpu_cores" | "memory_bytes", format: (sum: number) => string) => {
    const values = resources.flatMap((one) => (one.service === name && one[key] !== undefined ? [one[key]] : []));
    return values.length === 0 ? null : format(values.reduce((sum, value) => sum + value));
  };
  const columns: Column<ProjectService>[] = [
    { title: "Service", cell: ({ name }) => <a href={hashOf(["services", name])}>{name}</a> },
    { title: "State", cell: ({ state }) => <RunStatus state={state} /> },
    { title: "Ready", numeric: true, cell: ({ ready, desired }) => `${ready}/${desired}` },
    { title: "Restarts", numeric: true, minor: true, cell: ({ restarts }) => restarts || null },
    { title: "Requests/s", numeric: true, minor: true, cell: (service) => perSecond(service, "rate") },
    { title: "Errors/s", numeric: true, minor: true, cell: (service) => perSecond(service, "error_rate") },
    { title: "p50", numeric: true, minor: true, cell: (service) => latency(service, "p50_seconds") },
    { title: "p99", numeric: true, minor: true, cell: (service) => latency(service, "p99_seconds") },
    { title: "Processor", numeric: true, minor: true, cell: (service) => used(service, "cpu_cores", cpuText) },
    { title: "Memory", numeric: true, minor: true, cell: (service) => used(service, "memory_bytes", formatBytes) },
    { title: "Why", minor: true, cell: (service) => noteOf(service) || null },
    { title: "Action", numeric: true, cell: (service) => <MainAction service={service} onDone={reload} /> },
  ];
  return (
    <div class="project project-list">
      <div class="toolbar">
        <input
          id="service-filter"
          type="search"
          aria-label="Filter services"
          placeholder="Filter by name, state, zone, tag"
          value={filter}
          onInput={(event) => setFilter(event.currentTarget.value)}
        />
      </div>
      <DataTable
        label="Services"
        columns={columns}
        rows={matching(services, filter)}
        rowKey={({ name }) => name}
        empty={`No service matches “${filter}”.`}
      />
    </div>
  );
}
