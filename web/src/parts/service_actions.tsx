// SPDX-License-Identifier: Apache-2.0
//
// The state of a supervised service, and the buttons that change it.
import { useState } from "preact/hooks";
import { servicePath, stateText, toneOf, type ProjectService, type RunState } from "../model/project";
import { ActionButton } from "./action";
import { Status } from "./small";

const kMaxInstances = 1000;

export function RunStatus({ state }: { state: RunState }) {
  return <Status tone={toneOf(state)}>{stateText(state)}</Status>;
}

interface ActionsProps {
  service: ProjectService;
  onDone: () => void;
}

/** Start for a service that has no process, and otherwise Restart. */
export function MainAction({ service: { name, state, managed }, onDone }: ActionsProps) {
  if (!managed) return null;
  if (["stopped", "sleeping", "waiting", "failed", "completed"].includes(state)) {
    return <ActionButton path={servicePath(name, "start")} label="Start" subject={name} onDone={onDone} />;
  }
  return (
    <ActionButton
      path={servicePath(name, "restart")}
      label="Restart"
      subject={name}
      confirm="Its instances are replaced one at a time."
      onDone={onDone}
    />
  );
}

export function ServiceActions({ service, onDone }: ActionsProps) {
  const { name } = service;
  if (!service.managed) return null;
  return (
    <>
      <MainAction service={service} onDone={onDone} />
      <ScaleAction service={service} onDone={onDone} />
      <ActionButton
        path={servicePath(name, "stop")}
        label="Stop"
        subject={name}
        danger
        disabled={service.state === "stopped"}
        confirm={`Calls to ${name} fail until it is started again.`}
        onDone={onDone}
      />
    </>
  );
}

function ScaleAction({ service, onDone }: ActionsProps) {
  const [typed, setTyped] = useState<string | null>(null);
  const [reset, setReset] = useState(false);
  const instances = typed ?? String(Math.max(service.desired, 1));
  const done = () => {
    setTyped(null);
    setReset(false);
    onDone();
  };
  const fields = (
    <div class="scale-fields">
      <label>
        Instances{" "}
        <input
          type="number"
          min={1}
          max={kMaxInstances}
          required
          disabled={reset}
          value={instances}
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
      </label>
      <label>
        <input type="checkbox" checked={reset} onChange={(event) => setReset(event.currentTarget.checked)} />{" "}
        {service.scaling ? "Scale on demand again" : "Return to the number in the project file"}
      </label>
    </div>
  );
  return (
    <ActionButton
      path={servicePath(service.name, "scale")}
      body={reset ? { reset } : { instances: Number(instances) }}
      label="Scale"
      subject={service.name}
      confirm={fields}
      onDone={done}
    />
  );
}
