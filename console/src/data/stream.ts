// The tab's one event stream. EventSource cannot send a login, so this reads the events itself.
import { useEffect, useState, useSyncExternalStore } from "react";
import { isLoginRefused, open, pause } from "./client";
import type { Snapshot } from "./types";

/** A replica sends at least a comment every 3 s. */
const silenceMsMax = 8000;

export interface Feed {
  snapshot?: Snapshot;
  lostAt?: string;
}

function withChanges(before: Snapshot | undefined, data: string): Snapshot {
  const after: Record<string, Map<string, unknown>> = { ...before };
  for (const [name, changes] of Object.entries(JSON.parse(data) as Record<string, object>)) {
    const items = (after[name] = new Map(after[name]));
    for (const [key, item] of Object.entries(changes)) {
      if (item === null) items.delete(key);
      else items.set(key, item);
    }
  }
  return after as unknown as Snapshot;
}

async function readStream(stop: AbortSignal, show: (snapshot: Snapshot) => void): Promise<void> {
  const silence = new AbortController();
  const watch = (): number => setTimeout(() => silence.abort(), silenceMsMax);
  let watchdog = watch();
  const response = await open("stream", { signal: AbortSignal.any([stop, silence.signal]) });
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let snapshot: Snapshot | undefined;
  let rest = "";
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    clearTimeout(watchdog);
    watchdog = watch();
    const lines = piece.value.split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    for (const line of lines) {
      if (line.startsWith("data: ")) show((snapshot = withChanges(snapshot, line.slice("data: ".length))));
    }
  }
}

function onVisibility(notify: () => void): () => void {
  document.addEventListener("visibilitychange", notify);
  return () => document.removeEventListener("visibilitychange", notify);
}

export function useFeed(onLoginRefused: () => void): Feed {
  const [feed, setFeed] = useState<Feed>({});
  // A browser has only six connections to a host, so a hidden tab gives its own up.
  const isHidden = useSyncExternalStore(onVisibility, () => document.hidden);
  useEffect(() => {
    if (isHidden) return;
    const stop = new AbortController();
    void (async () => {
      while (!stop.signal.aborted) {
        const failure = await readStream(stop.signal, (snapshot) => setFeed({ snapshot })).catch(
          (cause: unknown) => cause,
        );
        if (stop.signal.aborted) return;
        if (isLoginRefused(failure)) return onLoginRefused();
        setFeed((last) => (last.lostAt ? last : { ...last, lostAt: new Date().toISOString() }));
        await pause(1000);
      }
    })();
    return () => stop.abort();
  }, [isHidden, onLoginRefused]);
  return feed;
}
