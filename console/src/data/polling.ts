// Polls the data that the event stream does not carry: details, logs, events and counters.
import { useEffect, useEffectEvent, useRef, useState } from "react";
import { call, pause, sentenceOf } from "./client";

/** Returns true to run again without a pause. */
type Step = (signal: AbortSignal) => Promise<boolean | void>;

/** Repeats the step that `begin` makes, and begins anew when `subject` changes. Returns why the last step failed. */
export function usePolling(subject: string, pauseMs: number, begin: () => Step): string | undefined {
  const [failure, setFailure] = useState<string>();
  const makeStep = useEffectEvent(begin);
  useEffect(() => {
    const stop = new AbortController();
    const step = makeStep();
    void (async () => {
      while (!stop.signal.aborted) {
        try {
          const hasMore = !document.hidden && (await step(stop.signal));
          setFailure(undefined);
          if (!hasMore) await pause(pauseMs);
        } catch (cause) {
          if (!stop.signal.aborted) setFailure(sentenceOf(cause));
          await pause(1000);
        }
      }
    })();
    return () => stop.abort();
  }, [subject, pauseMs]);
  return failure;
}

/**
 * Gets `target`, and again whenever `revision` has changed. Without a revision it keeps asking, and without
 * a target it asks nothing.
 */
export function useAnswer<Answer>(target: string | false, revision?: unknown): { answer?: Answer; failure?: string } {
  const [answer, setAnswer] = useState<Answer>();
  const wanted = useRef(revision);
  useEffect(() => {
    wanted.current = revision;
  }, [revision]);
  const failure = usePolling(String(target), revision === undefined ? 800 : 200, () => {
    let shown: unknown;
    return async (signal) => {
      const asked = wanted.current;
      if (!target || (asked !== undefined && asked === shown)) return;
      setAnswer(await call<Answer>(target, { signal }));
      shown = asked;
    };
  });
  return { answer, failure };
}
