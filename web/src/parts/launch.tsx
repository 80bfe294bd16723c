// SPDX-License-Identifier: Apache-2.0
//
// How the supervisor starts a service: its command line and its environment, without secrets.
import { useState } from "preact/hooks";
import { useApi } from "../hooks";
import { servicePath } from "../model/project";
import { DataTable } from "./data_table";
import { Live } from "./live";

interface Launch {
  program: string;
  command: string[];
  working_directory: string;
  environment: { name: string; value: string; source: keyof typeof kSources }[];
}

const kSources = {
  project: "project file",
  env_file: "env_file",
  release: "release",
  platform: "Skerry",
  inherited: "inherited",
};

export function LaunchCard({ service }: { service: string }) {
  const [open, setOpen] = useState(false);
  return (
    <details class="card folded launch" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>Command line and environment</summary>
      {open && <LaunchFacts service={service} />}
    </details>
  );
}

function LaunchFacts({ service }: { service: string }) {
  return (
    <Live loaded={useApi<Launch>(`${servicePath(service)}/launch`)} what="the command line" part="supervisor">
      {({ program, command, working_directory, environment }) => (
        <div class="stack">
          <dl class="facts">
            <dt>Command</dt>
            <dd class="mono">{command.map((word) => (command.length > 1 && /\s/.test(word) ? JSON.stringify(word) : word)).join(" ")}</dd>
            <dt>Program</dt>
            <dd class="mono">{program}</dd>
            {working_directory !== "" && <dt>Directory</dt>}
            {working_directory !== "" && <dd class="mono">{working_directory}</dd>}
          </dl>
          <DataTable
            label="Environment"
            rows={environment.filter(({ source }) => source !== "inherited")}
            rowKey={({ name }) => name}
            empty="The service has not been started yet."
            columns={[
              { title: "Variable", cell: ({ name }) => <code>{name}</code> },
              { title: "Value", minor: true, cell: ({ value }) => <code>{value}</code> },
              { title: "From", minor: true, cell: ({ source }) => <span class="whole">{kSources[source]}</span> },
            ]}
          />
          <p class="chart-note">
            Values appear as the project file writes them, and secrets are hidden. Also inherited:{" "}
            {environment.flatMap(({ name, source }) => (source === "inherited" ? [name] : [])).join(", ") || "nothing"}.
          </p>
        </div>
      )}
    </Live>
  );
}
