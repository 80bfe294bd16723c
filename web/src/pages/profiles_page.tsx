// SPDX-License-Identifier: Apache-2.0
import { useEffect, useState } from "preact/hooks";
import { fetchRegistry, getSlowly } from "../api";
import { useApi, usePolled } from "../hooks";
import { withParams, type Address } from "../model/address";
import { plural } from "../model/format";
import { steadily } from "../model/poller";
import { formatAmount, formatChange, formatShare, kProfileKinds, profilePath, profileQueryOf, profilesHash, type ProfileQuery, type ProfileReport } from "../model/profiles";
import type { Instance } from "../model/registry";
import { refreshOf } from "../model/time_range";
import { Check, Choice } from "../parts/fields";
import { Live, PageHead } from "../parts/live";
import { Notice } from "../parts/notice";
import { ProfileView } from "../parts/profile_view";
import { RangePicker, useRange } from "../parts/range_picker";
import "../style/profiles.css";

const kDefaultRange = "1h";
const kChoicesRefreshMs = 10_000;
/** Profiles arrive about once a minute. */
const kShortestRefreshMs = 15_000;
const kSeconds = ["3", "10", "30"];
const kPrevious = "previous";

const sortedOnce = (names: string[]) => [...new Set(names)].filter((name) => name !== "").sort();

export function ProfilesPage({ address }: { address: Address }) {
  const asked = profileQueryOf(address.params);
  const registry = usePolled("registry", fetchRegistry, steadily(kChoicesRefreshMs));
  const stored = useApi<{ services: string[] }>("/api/profiles/services", kChoicesRefreshMs);
  const running = (registry.data ?? []).map(({ name, instances }) => ({ name, instances: instances.filter(({ adminAddress }) => adminAddress !== "") }));
  const services = sortedOnce([...running.flatMap(({ name, instances }) => (instances.length > 0 ? [name] : [])), ...(stored.data?.services ?? [])]);
  const service = asked.service || (services.find((name) => name !== "gateway") ?? services[0] ?? "");
  if (service !== "") {
    const instances = running.filter(({ name }) => name === service).flatMap((one) => one.instances);
    return <ServiceProfile query={{ ...asked, service }} services={services} running={instances} />;
  }
  return (
    <>
      <PageHead title="Profiles" />
      <Live loaded={registry} what="services" part="registry">
        {() => (
          <Notice title="Nothing to profile">
            <p>No Skerry service is running, and no profiles are stored.</p>
          </Notice>
        )}
      </Live>
    </>
  );
}

function ServiceProfile({ query, services, running }: { query: ProfileQuery; services: string[]; running: Instance[] }) {
  const range = useRange(kDefaultRange);
  const isTaken = query.taken !== "";
  const refresh = isTaken ? null : refreshOf(range);
  const loaded = useApi<ProfileReport>(profilePath(query, range), refresh && Math.max(refresh, kShortestRefreshMs));
  const report = loaded.data;
  const isEmpty = report === null || report.total + (report.base_total ?? 0) === 0;
  const actions = (
    <>
      {isTaken ? <a href={profilesHash({ ...query, taken: "" })}>Stored profiles</a> : <RangePicker fallback={kDefaultRange} />}
      {!isEmpty && (
        <a href={profilePath(query, range, { format: "pprof" })} download={`${query.service}-${query.kind}.pb.gz`}>
          Download as pprof
        </a>
      )}
    </>
  );
  return (
    <>
      <PageHead title="Profiles" actions={actions}>
        {report !== null && report.profiles > 0 && summaryOf(report, isTaken)}
      </PageHead>
      <div class="search profile-filters" role="group" aria-label="Choose a profile">
        <Filters query={query} services={services} running={running} report={report} />
        <ProfileNow key={`${query.service} ${query.kind}`} query={query} disabled={running.length === 0} />
      </div>
      <Live loaded={loaded} what="the profile" part={isTaken ? "profile" : "profile store"}>
        {(data) =>
          isEmpty ? (
            <Notice title={data.profiles === 0 ? "No profile yet" : "No samples"}>
              {data.profiles > 0 && <p>The service used too little to be sampled. Try again while it serves requests.</p>}
              {data.notes.map((note) => (
                <p key={note}>{note}</p>
              ))}
            </Notice>
          ) : (
            <>
              {data.notes.map((note) => (
                <p key={note} class="stale">
                  {note}
                </p>
              ))}
              <ProfileView key={`${query.service} ${query.kind}`} report={data} />
            </>
          )
        }
      </Live>
    </>
  );
}

function summaryOf({ total, base_total, unit, kind, seconds, profiles, instances }: ProfileReport, isTaken: boolean): string {
  const amount = `${formatAmount(total, unit)}${unit === "count" ? " objects" : ""}`;
  const time = formatAmount(seconds * 1e9, "nanoseconds");
  const parts = [kind === "heap" ? `${amount} in use` : `${amount} in ${time}`];
  if (unit === "nanoseconds") parts.push(`${formatShare(total, seconds * 1e9)} of a processor`);
  if (typeof base_total === "number") parts.push(`change ${formatChange(total, base_total, unit)}`);
  parts.push(isTaken ? `taken from ${instances.join()}` : plural(profiles, kind === "heap" ? "instance" : "profile"));
  return parts.join(" · ");
}

function Filters({ query, services, running, report }: { query: ProfileQuery; services: string[]; running: Instance[]; report: ProfileReport | null }) {
  const show = (change: Partial<ProfileQuery>) => {
    location.hash = profilesHash({ ...query, taken: "", ...change });
  };
  const instances = sortedOnce([...running.map(({ id }) => id), ...(report?.instances ?? [])]);
  const versions = report?.versions ?? [];
  const shownVersion = query.version || versions.at(-1);
  const bases = Object.fromEntries(versions.filter((version) => version !== shownVersion).map((version) => [`=${version}`, `Version ${version}`]));
  const compare = (base: string) =>
    show(base.startsWith("=") ? { previous: false, base_version: base.slice(1), version: shownVersion ?? "" } : { previous: base === kPrevious, base_version: "" });
  return (
    <>
      <Choice label="Service" value={query.service} options={services} onChange={(service) => show({ service, instance: "", version: "", route: "", base_version: "" })} />
      <Choice label="Kind" value={query.kind} options={Object.keys(kProfileKinds)} names={kProfileKinds} onChange={(kind) => show({ kind })} />
      <Choice label="Instance" value={query.instance} options={instances} all="All" onChange={(instance) => show({ instance })} />
      <Choice label="Route" value={query.route} options={(report?.routes ?? []).map(({ route }) => route)} all="All" onChange={(route) => show({ route, taken: query.taken })} />
      {query.taken === "" && (
        <>
          <Choice label="Version" value={query.version} options={versions} all="All" onChange={(version) => show({ version })} />
          <Choice
            label="Compare with"
            value={query.base_version !== "" ? `=${query.base_version}` : query.previous ? kPrevious : ""}
            options={[kPrevious, ...Object.keys(bases)]}
            names={{ [`=${query.base_version}`]: `Version ${query.base_version}`, ...bases, [kPrevious]: "The range before" }}
            all="Nothing"
            onChange={compare}
          />
        </>
      )}
      {query.kind !== "cpu" && <Check label="Count objects" checked={query.objects} onChange={(objects) => show({ objects, taken: query.taken })} />}
    </>
  );
}

/** Leaving the page ends the sampling. */
function ProfileNow({ query, disabled }: { query: ProfileQuery; disabled: boolean }) {
  const [seconds, setSeconds] = useState("10");
  const [isTaking, setTaking] = useState(false);
  const [problem, setProblem] = useState("");
  useEffect(() => {
    if (!isTaking) return undefined;
    const request = new AbortController();
    const { service, kind, instance, version } = query;
    setProblem("");
    getSlowly<ProfileReport>(withParams("/api/profiles/live", { service, kind, instance, version, seconds, format: "top" }), request.signal)
      .then(({ id }) => {
        location.hash = profilesHash({ ...query, taken: id ?? "" });
      })
      .catch((error: Error) => setProblem(request.signal.aborted ? "" : error.message))
      .finally(() => setTaking(false));
    return () => request.abort();
  }, [isTaking]);
  return (
    <div class="profile-now">
      {query.kind !== "heap" && (
        <select aria-label="How long to sample" value={seconds} disabled={disabled || isTaking} onChange={(event) => setSeconds(event.currentTarget.value)}>
          {kSeconds.map((one) => (
            <option key={one} value={one}>
              {one} s
            </option>
          ))}
        </select>
      )}
      <button type="button" class="primary" disabled={disabled} onClick={() => setTaking(!isTaking)}>
        {isTaking ? "Cancel" : "Profile now"}
      </button>
      <span role="status" class={problem === "" ? "none" : "wrong"}>
        {isTaking ? "Sampling…" : problem || (disabled ? "No instance is running." : "")}
      </span>
    </div>
  );
}
