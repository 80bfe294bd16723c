// SPDX-License-Identifier: Apache-2.0
import { useEffect, useState } from "preact/hooks";
import { getAs, kSignInEvent, postJson } from "../api";
import { useTitle } from "../hooks";

export interface Session {
  token_required: boolean;
  signed_in: boolean;
  name: string;
}

const kOpen: Session = { token_required: false, signed_in: false, name: "" };
const kSignedOut: Session = { ...kOpen, token_required: true };

/** The visitor's session, null until it is known. Any response with status 401 ends it. */
export function useSession(): [Session | null, (session: Session) => void] {
  const [session, setSession] = useState<Session | null>(null);
  useEffect(() => {
    const end = () => setSession(kSignedOut);
    addEventListener(kSignInEvent, end);
    // If the server cannot be reached, the pages say so.
    getAs<Session>("/api/session", new AbortController().signal).then(setSession, () => setSession(kOpen));
    return () => removeEventListener(kSignInEvent, end);
  }, []);
  return [session, setSession];
}

export function SignIn({ onDone }: { onDone: (session: Session) => void }) {
  useTitle("Sign in");
  const [failure, setFailure] = useState("");
  const submit = (event: Event) => {
    event.preventDefault();
    const fields = Object.fromEntries(new FormData(event.currentTarget as HTMLFormElement));
    postJson<Session>("/api/session", fields).then(onDone, (error: Error) => setFailure(error.message));
  };
  return (
    <form class="notice sign-in" onSubmit={submit}>
      <h1>Sign in</h1>
      <p>
        The token is in the file that the server named when it started, <code>dashboard/token</code> in its data
        directory, or in its variable <code>SKERRY_DASHBOARD_TOKEN</code>.
      </p>
      <label>
        Your name, for the log of changes
        <input name="name" autocomplete="username" maxLength={100} required />
      </label>
      <label>
        Token
        <input name="token" type="password" autocomplete="current-password" aria-invalid={failure !== ""} required />
      </label>
      {failure !== "" && (
        <p class="failure" role="alert">
          Could not sign in: {failure}.
        </p>
      )}
      <button type="submit" class="primary">
        Sign in
      </button>
    </form>
  );
}

export function SignOut({ session, onDone }: { session: Session; onDone: (session: Session) => void }) {
  const [failed, setFailed] = useState(false);
  const end = () => void postJson("/api/session/end").then(() => onDone(kSignedOut), () => setFailed(true));
  return (
    <>
      {" "}
      Signed in as {session.name || "dashboard"}.
      <button type="button" class="quiet" onClick={end}>
        {failed ? "Could not sign out; try again" : "Sign out"}
      </button>
    </>
  );
}
