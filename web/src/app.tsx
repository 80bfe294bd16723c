// SPDX-License-Identifier: Apache-2.0
import { useLayoutEffect, useRef } from "preact/hooks";
import { useAddress } from "./hooks";
import { timeZoneName } from "./model/format";
import { kPages } from "./pages/pages";
import { Header } from "./parts/header";
import { UnknownPage } from "./parts/notice";
import { ChosenRange } from "./parts/range_picker";
import { SignIn, SignOut, useSession } from "./parts/sign_in";

export function App() {
  const address = useAddress();
  const [session, setSession] = useSession();
  const main = useRef<HTMLElement>(null);
  const first = useRef(true);
  // Further segments and the parameters select something within a page, which keeps its focus and scroll position.
  const place = `${address.page}/${address.path[0] ?? ""}`;
  useLayoutEffect(() => {
    // A new page is read from its beginning, also by a screen reader; the first one is where the browser put it.
    if (!first.current) {
      // The result of one search may open while the next is being typed.
      if (document.activeElement?.id !== "search") main.current?.focus({ preventScroll: true });
      scrollTo(0, 0);
    }
    first.current = false;
  }, [place]);
  const entry = kPages.find(({ name }) => name === address.page);
  const mustSignIn = session !== null && session.token_required && !session.signed_in;
  const Page = entry?.component ?? UnknownPage;
  return (
    <>
      <a class="skip-link" href="#main" onClick={(event) => skip(event, main.current)}>
        Skip to content
      </a>
      <Header pages={kPages} current={entry?.under ?? entry?.name} />
      <main id="main" ref={main} tabIndex={-1}>
        <ChosenRange.Provider value={address.range}>
          {mustSignIn ? <SignIn onDone={setSession} /> : session !== null && <Page address={address} />}
        </ChosenRange.Provider>
      </main>
      <footer class="bottom">
        Times are in {timeZoneName()}.{session?.signed_in && <SignOut session={session} onDone={setSession} />}
      </footer>
    </>
  );
}

// The address behind the # is the route, so the link must not go there.
function skip(event: Event, target: HTMLElement | null): void {
  event.preventDefault();
  target?.focus();
}
