// SPDX-License-Identifier: Apache-2.0
//
// A button that changes something: it asks for confirmation, sends a POST request and shows why that failed.
//
//   <ActionButton path={`/api/project/services/${encodeURIComponent(name)}/stop`} label="Stop" subject={name} danger
//                 confirm={`Requests to ${name} fail until it is started again.`} onDone={services.reload} />
import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { postJson } from "../api";

interface ActionProps<T> {
  path: string;
  body?: unknown;
  /** A verb: "Restart". */
  label: string;
  /** What the verb applies to, for the dialog's title and for screen readers: "points". */
  subject?: string;
  /** The dialog's content: the consequences, or further fields. Without it, the request is sent at once. */
  confirm?: ComponentChildren;
  danger?: boolean;
  disabled?: boolean;
  onDone?: (response: T) => void;
}

export function ActionButton<T = unknown>(props: ActionProps<T>) {
  const [asking, setAsking] = useState(false);
  const [busy, setBusy] = useState(false);
  const [failure, setFailure] = useState("");
  const title = props.subject === undefined ? props.label : `${props.label} ${props.subject}`;
  const send = async () => {
    if (busy) return;
    setBusy(true);
    setFailure("");
    try {
      const response = await postJson<T>(props.path, props.body);
      setAsking(false);
      props.onDone?.(response);
    } catch (error) {
      setFailure((error as Error).message);
      setAsking(true);
    }
    setBusy(false);
  };
  const press = () => {
    setFailure("");
    if (props.confirm === undefined) void send();
    else setAsking(true);
  };
  return (
    <>
      <button type="button" aria-label={title} aria-busy={busy} disabled={props.disabled} onClick={press}>
        {props.label}
      </button>
      {asking && (
        <Dialog title={`${title}?`} onClose={() => setAsking(false)} onSubmit={() => void send()}>
          {props.confirm !== undefined && <div>{props.confirm}</div>}
          {failure !== "" && (
            <p class="failure" role="alert">
              {failure}
            </p>
          )}
          <div class="dialog-buttons">
            <button type="button" onClick={() => setAsking(false)}>
              Cancel
            </button>
            <button type="submit" class={props.danger ? "danger" : "primary"} aria-busy={busy}>
              {failure === "" ? props.label : "Try again"}
            </button>
          </div>
        </Dialog>
      )}
    </>
  );
}

interface DialogProps {
  title: string;
  onClose: () => void;
  onSubmit: () => void;
  children: ComponentChildren;
}

/** A modal form. Escape closes it, and the focus returns to where it was. */
export function Dialog({ title, onClose, onSubmit, children }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const heading = useId();
  useLayoutEffect(() => {
    const opener = document.activeElement;
    dialog.current?.showModal();
    // The dialog is still in the document during the cleanup, and keeps everything else inert.
    return () => queueMicrotask(() => (opener instanceof HTMLElement ? opener.focus() : undefined));
  }, []);
  const submit = (event: Event) => {
    event.preventDefault();
    event.stopPropagation();
    onSubmit();
  };
  return (
    <dialog ref={dialog} aria-labelledby={heading} onClose={onClose}>
      <form onSubmit={submit}>
        <h2 id={heading}>{title}</h2>
        {children}
      </form>
    </dialog>
  );
}
