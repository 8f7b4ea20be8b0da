// Shows states. Each tone has a symbol as well as a colour, so no information depends on colour alone.
import type { ReactElement } from "react";
import { Icon } from "./icon";

/** From worst to best. */
export const tones = ["bad", "warn", "busy", "idle", "good"] as const;
export type Tone = (typeof tones)[number];

export function toneOf(state: string): Tone {
  if (["active", "up", "passing"].includes(state)) return "good";
  if (["inactive", "idle"].includes(state)) return "idle";
  if (["starting", "restarting", "activating", "deactivating"].includes(state)) return "busy";
  const bad = [
    "failing",
    "critical",
    "down",
    "silent",
    "missing",
    "unknown",
    "unreachable",
    "left",
    "activation-timed-out",
  ];
  return bad.includes(state) ? "bad" : "warn";
}

/** Sorts what needs attention first. The rest keeps its place when it starts or stops. */
export const urgencyOf = (state: string): number => (toneOf(state) === "bad" ? 0 : state === "degraded" ? 1 : 2);

export const State = ({ state, of }: { state: string; of?: string }): ReactElement => (
  <span className={`state ${toneOf(state)}`}>
    <Icon name={toneOf(state)} />
    {of ? `${of}: ${state}` : state}
  </span>
);

export function tally(states: string[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const state of states) counts[state] = (counts[state] ?? 0) + 1;
  return counts;
}

/** How many things are in each state, as a bar and in words. */
export function Shares({ counts }: { counts: Record<string, number> }): ReactElement {
  const parts = tones.flatMap((tone) =>
    Object.entries(counts).filter(([state, amount]) => amount > 0 && toneOf(state) === tone),
  );
  return (
    <span className="shares">
      <span className="bar">
        {parts.map(([state, amount]) => (
          <span key={state} className={toneOf(state)} style={{ flexGrow: amount }} />
        ))}
      </span>
      <span>{parts.map(([state, amount]) => `${amount.toLocaleString("en")} ${state}`).join(", ") || "none"}</span>
    </span>
  );
}
