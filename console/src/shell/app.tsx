import { type ReactElement, useCallback, useEffect, useState } from "react";
import { call, forgetLogin, isLoginRefused, sentenceOf } from "../data/client";
import type { Caller } from "../data/types";
import { Login, Waiting } from "./login";
import { Shell } from "./shell";

/** Finds out who the caller is, and asks for a login only if the replica does. */
export function App(): ReactElement {
  const [caller, setCaller] = useState<Caller | "login">();
  const [failure, setFailure] = useState<{ sentence: string }>();
  const logOut = useCallback(() => {
    forgetLogin();
    setCaller(undefined);
  }, []);
  useEffect(() => {
    if (caller) return;
    const onFailure = (cause: unknown): void =>
      isLoginRefused(cause) ? setCaller("login") : setFailure({ sentence: sentenceOf(cause) });
    const timer = setTimeout(() => void call<Caller>("caller").then(setCaller, onFailure), failure ? 1000 : 0);
    return () => clearTimeout(timer);
  }, [caller, failure]);
  if (!caller) return <Waiting failure={failure?.sentence} />;
  if (caller === "login") return <Login onAccepted={setCaller} />;
  return <Shell caller={caller} logIn={() => setCaller("login")} logOut={logOut} />;
}
