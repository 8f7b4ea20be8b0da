import { type ReactElement, type ReactNode, useContext, useEffect, useLayoutEffect, useRef, useState } from "react";
import { Refusal } from "../data/client";
import { useGrid, useRight } from "../data/grid";
import { Dialog } from "./dialog";
import { NoticeContext } from "./notices";

/** A checkbox in the confirmation dialog. It sets the parameter that a replica's messages call `--PARAMETER`. */
export interface Option {
  parameter: string;
  name: string;
  effect: string;
}

export const allowDown: Option = {
  parameter: "allow-down",
  name: "Accept an outage",
  effect: "skip the nodes that are down, and restart even the last instance of a service",
};

type Inputs = Record<string, string>;

interface ActionProps {
  verb: string;
  subject: string;
  /** Describes the consequences. If it is set, the action asks for confirmation. */
  warning?: string;
  /** Identifies what the user reviews, besides the warning. */
  basis?: string | null;
  /** Extra inputs in the confirmation dialog; `run` gets their values, and those of `options`. */
  children?: ReactNode;
  options?: Option[];
  run: (inputs: Inputs) => Promise<unknown>;
  /** Replaces "done" in the notice of success. */
  outcome?: string;
  needs?: "register" | "admin";
  look?: "primary" | "danger";
}

const titleOf = ({ verb, subject }: ActionProps): string => `${verb} ${subject}`;
const reviewOf = (action: ActionProps): string => [titleOf(action), action.warning, action.basis].join("\n");

function explain(failure: unknown, options: Option[] = []): string {
  if (!(failure instanceof Refusal)) return "no answer came, so the outcome is unknown.";
  // A command between backticks keeps its options.
  return failure.message.replace(/`muster [^`]*`|--([a-z-]+)/g, (match, parameter) => {
    const option = options.find((one) => one.parameter === parameter);
    return option ? `“${option.name}”` : match;
  });
}

interface QuestionProps {
  action: ActionProps;
  onConfirm: (inputs: Inputs) => void;
  onClose: () => void;
}

function Question({ action, onConfirm, onClose }: QuestionProps): ReactElement {
  const { verb, warning, children, options, look } = action;
  return (
    <Dialog label={titleOf(action)} onClose={onClose}>
      <form
        method="dialog"
        className="form"
        onSubmit={(event) => onConfirm(Object.fromEntries(new FormData(event.currentTarget)) as Inputs)}
      >
        <h2>{titleOf(action)}?</h2>
        <p>{warning}</p>
        {children}
        {options?.map(({ parameter, name, effect }) => (
          <label className="row option" key={parameter}>
            <input type="checkbox" name={parameter} value="true" />
            <span>
              <strong>{name}:</strong> {effect}
            </span>
          </label>
        ))}
        <div className="row end">
          <button type="button" className="button" onClick={(event) => event.currentTarget.closest("dialog")?.close()}>
            Cancel
          </button>
          <button className={`button ${look ?? "primary"}`}>{verb}</button>
        </div>
      </form>
    </Dialog>
  );
}

/**
 * A button that changes the grid. A caller without the right does not see it. Its question does not change while it is
 * open, and the action is refused if the question would now be another.
 */
export function Action(action: ActionProps): ReactElement | null {
  const { verb, subject, warning, needs = "admin", look } = action;
  const [asked, setAsked] = useState<ActionProps>();
  const [runningVerb, setRunningVerb] = useState<string>();
  const button = useRef<HTMLButtonElement>(null);
  const notify = useContext(NoticeContext);
  const { isOld } = useGrid();
  const isBusy = runningVerb === verb;
  useLayoutEffect(
    // The page takes the focus from a button that goes away.
    () => () => {
      if ([button.current, document.body].includes(document.activeElement as HTMLElement))
        document.querySelector("main")?.focus({ preventScroll: true });
    },
    [],
  );
  useEffect(() => {
    // A button loses the focus when it is disabled.
    const element = button.current;
    return () => {
      if (isBusy && document.activeElement === document.body) element?.focus({ preventScroll: true });
    };
  }, [isBusy]);
  if (!useRight(needs)) return null;
  const perform = async (reviewed: ActionProps, inputs: Inputs): Promise<void> => {
    const report = (tone: "good" | "bad", text: string): void =>
      notify({ tone, subject, text: `${titleOf(reviewed)}: ${text}` });
    if (reviewOf(reviewed) !== reviewOf(action))
      return report("bad", "nothing was done, because what you reviewed has changed meanwhile. Review it again.");
    setRunningVerb(verb);
    await action.run(inputs).then(
      () => report("good", action.outcome ?? "done."),
      (failure) => report("bad", explain(failure, action.options)),
    );
    setRunningVerb((running) => (running === verb ? undefined : running));
  };
  return (
    <>
      <button
        ref={button}
        className={`button ${look ?? ""}`}
        disabled={isBusy || isOld}
        aria-busy={isBusy}
        onClick={() => (warning ? setAsked(action) : void perform(action, {}))}
      >
        {verb}
      </button>
      {asked && (
        <Question
          action={asked}
          onConfirm={(inputs) => void perform(asked, inputs)}
          onClose={() => setAsked(undefined)}
        />
      )}
    </>
  );
}
