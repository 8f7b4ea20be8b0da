import { type ReactElement, useCallback, useEffect, useState } from "react";
import { call, forgetLogin, hasLogin, isLoginRefused, sentenceOf } from "../data/client";
import type { Caller } from "../data/types";
import { Login, Waiting } from "./login";
import { Shell } from "./shell";

/** A link from another replica's console has the query `?login` if the user was logged in there. */
const firstRequest = (): { reason: string } | undefined =>
  location.search === "?login" && !hasLogin() ? { reason: "Each replica needs its own login." } : undefined;

/** Finds out who the caller is. Asks for a login if the replica needs one, or if the user has lost one. */
export function App(): ReactElement {
  const [caller, setCaller] = useState<Caller | "refused">();
  const [request, setRequest] = useState<{ reason?: string } | undefined>(firstRequest);
  const [failure, setFailure] = useState<{ sentence: string }>();
  const logOut = useCallback(() => {
    forgetLogin();
    setCaller(undefined);
  }, []);
  const onLoginRefused = useCallback(() => {
    if (!hasLogin()) return setCaller("refused");
    setRequest({ reason: "The replica no longer accepts your login." });
    logOut();
  }, [logOut]);
  useEffect(() => history.replaceState(null, "", location.pathname + location.hash), []);
  useEffect(() => {
    if (caller) return;
    const onFailure = (cause: unknown): void =>
      isLoginRefused(cause) ? onLoginRefused() : setFailure({ sentence: sentenceOf(cause) });
    const timer = setTimeout(() => void call<Caller>("caller").then(setCaller, onFailure), failure ? 1000 : 0);
    return () => clearTimeout(timer);
  }, [caller, request, failure, onLoginRefused]);
  if (!caller) return <Waiting failure={failure?.sentence} />;
  if (caller !== "refused" && !request)
    return <Shell caller={caller} logIn={() => setRequest({})} logOut={logOut} onLoginRefused={onLoginRefused} />;
  const enter = (accepted: Caller): void => {
    setCaller(accepted);
    setRequest(undefined);
  };
  return (
    <Login
      reason={request?.reason}
      onAccepted={enter}
      onCancel={caller === "refused" ? undefined : () => enter(caller)}
    />
  );
}
