import { type ReactElement, type SubmitEvent, useState } from "react";
import { call, forgetLogin, keepLogin, sentenceOf } from "../data/client";
import type { Caller } from "../data/types";
import { Failure } from "../parts/layout";

export const Waiting = ({ failure }: { failure?: string }): ReactElement => (
  <main className="centred">
    <img src="icon.svg" alt="" width={44} />
    <p className="muted" role="status">
      Connecting…
    </p>
    <Failure sentence={failure} />
  </main>
);

interface LoginProps {
  reason?: string;
  onAccepted: (caller: Caller) => void;
  /** Not set if the replica shows nothing without a login. */
  onCancel?: () => void;
}

export function Login({ reason, onAccepted, onCancel }: LoginProps): ReactElement {
  const [failure, setFailure] = useState<string>();
  const submit = (event: SubmitEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const inputs = new FormData(event.currentTarget);
    keepLogin(inputs.get("user") as string, inputs.get("secret") as string);
    call<Caller>("caller").then(onAccepted, (cause) => {
      forgetLogin();
      setFailure(sentenceOf(cause));
    });
  };
  return (
    <main className="centred">
      <img src="icon.svg" alt="" width={44} />
      <h1>Log in to Muster</h1>
      {reason && <p role="status">{reason}</p>}
      <form className="card form" onSubmit={submit} onKeyDown={({ key }) => key === "Escape" && onCancel?.()}>
        <label>
          User
          <input name="user" autoComplete="username" placeholder="Leave empty for a token" autoFocus />
        </label>
        <label>
          Password or token
          <input name="secret" type="password" autoComplete="current-password" />
        </label>
        <Failure sentence={failure} />
        <button className="button primary">Log in</button>
        {onCancel && (
          <button type="button" className="button" onClick={onCancel}>
            Cancel
          </button>
        )}
      </form>
      <p className="muted">
        Use an administrator’s login of the grid, or a token from <code>muster token</code>.
      </p>
    </main>
  );
}
