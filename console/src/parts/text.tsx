import { type ReactElement, useEffect, useState } from "react";

const collator = new Intl.Collator("en", { numeric: true });
export const byName = (left: string, right: string): number => collator.compare(left, right);
export const count = (amount: number, noun: string): string =>
  `${amount.toLocaleString("en")} ${noun}${amount === 1 ? "" : "s"}`;
export const mebibytes = (bytes: number | null): string | null =>
  bytes === null ? null : `${(bytes / 2 ** 20).toFixed(1)} MiB`;
export const inSeconds = (seconds: number | null): string | null =>
  seconds === null ? null : `${seconds.toFixed(1)} s`;
export const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);
export const spoken = (identifier: string): string => capitalised(identifier.replaceAll("_", " "));

/** Removes a terminal's colour and cursor codes from a program's output, including an unfinished one at its end. */
// oxlint-disable-next-line no-control-regex
export const withoutColours = (output: string): string => output.replace(/\x1b(\[[0-?]*)?[ -/]*([0-~]|$)/g, "");

/** Whether each word of the query is somewhere in the text. */
export const matches = (text: string, query: string): boolean =>
  query
    .toLowerCase()
    .split(" ")
    .every((word) => text.toLowerCase().includes(word));

/** The part of a query that a replica searches for. */
export const longestWord = (query: string): string => query.split(" ").sort((a, b) => b.length - a.length)[0]!;

function ageOf(time: string): string {
  const seconds = Math.max(0, (Date.now() - Date.parse(time)) / 1000);
  const [size, unit] =
    seconds < 60 ? [1, "s"] : seconds < 3600 ? [60, "min"] : seconds < 172_800 ? [3600, "h"] : [86_400, "d"];
  return `${Math.floor(seconds / size)} ${unit}`;
}

export function Ago({ time }: { time: string }): ReactElement {
  const [, redraw] = useState("");
  useEffect(() => {
    const timer = setInterval(() => redraw(ageOf(time)), 1000);
    return () => clearInterval(timer);
  }, [time]);
  return (
    <time dateTime={time} title={new Date(time).toLocaleString()}>
      {ageOf(time)} ago
    </time>
  );
}

const moments = new Intl.DateTimeFormat(undefined, {
  month: "short",
  day: "numeric",
  hour: "2-digit",
  minute: "2-digit",
  second: "2-digit",
  hourCycle: "h23",
});
export const Moment = ({ time }: { time: string }): ReactElement => (
  <time dateTime={time} title={time}>
    {moments.format(new Date(time))}
  </time>
);

/** A replica's sentence, in which commands stand between backticks. */
export const Sentence = ({ text }: { text: string }): ReactElement => (
  <>{text.split(/`(muster [^`]*)`/).map((part, i) => (i % 2 === 1 ? <code key={i}>{part}</code> : part))}</>
);

export const Tags = ({ tags }: { tags: string[] }): ReactElement => (
  <>
    {tags.map((tag, i) => (
      <span className="tag" key={i}>
        {tag}
      </span>
    ))}
  </>
);
