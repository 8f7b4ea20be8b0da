import { createContext, type ReactElement, type ReactNode, useContext, useState } from "react";
import { Refusal } from "../data/client";
import { useGrid, useRight } from "../data/grid";
import { Dialog } from "./dialog";

export interface Notice {
  tone: "good" | "bad";
  text: string;
}

/** Outcomes are shown by the shell, because a page may be gone before its request is answered. */
export const NoticeContext = createContext<(notice: Notice) => void>(() => undefined);

interface ActionProps {
  verb: string;
  subject: string;
  /** Describes the consequences. If it is set, the action asks for confirmation. */
  warning?: string;
  /** Extra inputs in the confirmation dialog; `run` gets their values. */
  children?: ReactNode;
  run: (inputs: Record<string, string>) => Promise<unknown>;
  needs?: "register" | "admin";
  look?: "primary" | "danger";
}

/** A button that changes the grid. A caller without the right does not see it. */
export function Action({
  verb,
  subject,
  warning,
  children,
  run,
  needs = "admin",
  look,
}: ActionProps): ReactElement | null {
  const [isAsking, setAsking] = useState(false);
  const [isBusy, setBusy] = useState(false);
  const notify = useContext(NoticeContext);
  const { isOld } = useGrid();
  if (!useRight(needs)) return null;
  const title = `${verb} ${subject}`;
  const perform = async (form?: HTMLFormElement): Promise<void> => {
    setBusy(true);
    try {
      await run(Object.fromEntries(new FormData(form)) as Record<string, string>);
      notify({ tone: "good", text: `${title}: done.` });
    } catch (failure) {
      const sentence = failure instanceof Refusal ? failure.message : "no answer came, so the outcome is unknown.";
      notify({ tone: "bad", text: `${title}: ${sentence}` });
    }
    setBusy(false);
  };
  return (
    <>
      <button
        className={`button ${look ?? ""}`}
        disabled={isBusy || isOld}
        aria-busy={isBusy}
        onClick={() => (warning ? setAsking(true) : void perform())}
      >
        {verb}
      </button>
      {isAsking && (
        <Dialog label={title} onClose={() => setAsking(false)}>
          <form method="dialog" className="form" onSubmit={(event) => void perform(event.currentTarget)}>
            <h2>{title}?</h2>
            <p>{warning}</p>
            {children}
            <div className="row end">
              <button
                type="button"
                className="button"
                onClick={(event) => event.currentTarget.closest("dialog")?.close()}
              >
                Cancel
              </button>
              <button className={`button ${look ?? "primary"}`}>{verb}</button>
            </div>
          </form>
        </Dialog>
      )}
    </>
  );
}
