// SPDX-License-Identifier: Apache-2.0
//
// Edits a configuration document. It checks the text against the schemas while one types, and publishes it only if the
// document is still at the revision that the author has seen.
import { useEffect, useRef, useState } from "preact/hooks";
import { postJson } from "../api";
import { kFormats, type Content, type DocumentStatus, type Format, type GraySelection } from "../model/config";
import { ActionButton } from "./action";
import { DiffView } from "./diff_view";
import { GrayFields } from "./gray_release";
import { Card } from "./live";

const kCheckDelayMs = 300;

export type Draft = Content & { revision: number };
type Verdict = { diff: string } | { error: string };

/** The verdict on the latest text that was checked, and whether that is the given one. */
function useCheck(path: string, { format, text }: Content, revision: number): [Verdict | null, boolean] {
  const key = `${revision} ${format} ${text}`;
  const [checked, setChecked] = useState<{ key: string; verdict: Verdict } | null>(null);
  useEffect(() => {
    let wanted = true;
    const check = async () => {
      const verdict = await postJson<Verdict>(`${path}/check`, { format, text }).catch((error: Error) => ({
        error: error.message,
      }));
      if (wanted) setChecked({ key, verdict });
    };
    const timer = text === "" ? undefined : setTimeout(() => void check(), kCheckDelayMs);
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
  }, [key]);
  return [text === "" ? null : (checked?.verdict ?? null), checked?.key === key];
}

interface EditorProps {
  /** The document's path in the API. */
  path: string;
  status: DocumentStatus;
  initial: Draft;
  /** With a text if something was published. */
  onClose: (done?: string) => void;
}

export function DocumentEditor({ path, status, initial, onClose }: EditorProps) {
  const [draft, setDraft] = useState(initial);
  const [verdict, fresh] = useCheck(path, draft, status.revision);
  const area = useRef<HTMLTextAreaElement>(null);
  useEffect(() => area.current?.focus(), [draft.revision]);
  const overtaken = status.revision !== draft.revision;
  const format = (
    <select
      aria-label="Format"
      value={draft.format}
      onChange={(event) => setDraft({ ...draft, format: event.currentTarget.value as Format })}
    >
      {kFormats.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
  return (
    <Card title="Edit" actions={format} class="document-editor">
      <div class="stack">
        <textarea
          ref={area}
          aria-label="Text of the document"
          rows={Math.min(24, Math.max(8, draft.text.split("\n").length + 1))}
          spellcheck={false}
          value={draft.text}
          onInput={(event) => setDraft({ ...draft, text: event.currentTarget.value })}
        />
        {overtaken && (
          <p class="stale" role="alert">
            Someone changed the document while you were editing. The comparison below is with their text, which yours
            would replace.{" "}
            <button type="button" onClick={() => setDraft({ ...draft, revision: status.revision })}>
              Continue with my text
            </button>
          </p>
        )}
        <div aria-live="polite">
          {verdict !== null && ("error" in verdict ? <p class="failure">{verdict.error}</p> : <DiffView {...verdict} />)}
        </div>
        <Publishing
          {...{ path, status, draft, onClose }}
          disabled={overtaken || !fresh || verdict === null || "error" in verdict}
        />
      </div>
    </Card>
  );
}

type PublishingProps = Omit<EditorProps, "initial"> & { draft: Draft; disabled: boolean };
interface Published {
  change: { version: number } | null;
}

function Publishing({ path, status, draft, disabled, onClose }: PublishingProps) {
  const [comment, setComment] = useState("");
  const [gray, setGray] = useState<GraySelection>({ instances: [], tags: [], percent: 10, rollback: { enabled: true } });
  const body = { format: draft.format, text: draft.text, comment, if_revision: draft.revision };
  return (
    <div class="actions">
      <input
        class="grow"
        aria-label="Comment for the history"
        placeholder="Comment for the history"
        value={comment}
        onInput={(event) => setComment(event.currentTarget.value)}
      />
      <ActionButton<Published>
        {...{ body, disabled }}
        path={`${path}/publish`}
        label="Publish"
        confirm="All instances that follow the document apply it at once."
        onDone={({ change }) => onClose(change ? `Published version ${change.version}.` : "Nothing has changed.")}
      />
      <ActionButton<Published>
        path={`${path}/gray/start`}
        body={{ ...body, gray }}
        disabled={disabled}
        label="Start gray release"
        confirm={<GrayFields selection={gray} followers={status.instances} onChange={setGray} />}
        onDone={({ change }) => onClose(`Started a gray release of version ${change?.version}.`)}
      />
      <button type="button" class="quiet" onClick={() => onClose()}>
        Discard my edits
      </button>
    </div>
  );
}
