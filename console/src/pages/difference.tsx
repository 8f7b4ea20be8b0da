// Shows a descriptor's errors and differences before it is deployed.
import type { ReactElement, ReactNode } from "react";
import type { Change } from "../data/types";
import type { XmlFiles } from "../data/xml_files";
import { Card, Facts } from "../parts/layout";
import { count, Tags } from "../parts/text";

const shownMax = 200;
/** The stored description that marks an application of `muster run`; see `run_description` in copies.hpp. */
const runMarker = "Made by muster run. Without this description, that leaves it alone.";

/** The lines around the `FILE:LINE:` with which an error begins. */
export function Excerpt({ files, sentence }: { files: XmlFiles; sentence: string }): ReactElement | null {
  const [name = "", text = ""] = Object.entries(files).find(([file]) => sentence.startsWith(`${file}:`)) ?? [];
  const faulty = parseInt(sentence.slice(name.length + 1));
  if (!name || !faulty) return null;
  const first = Math.max(faulty - 4, 1);
  return (
    <Card title={name}>
      <ol className="excerpt code" start={first}>
        {text
          .split(/\r\n|\r|\n/)
          .slice(first - 1, faulty + 4)
          .map((line, i) => (
            <li key={i} className={first + i === faulty ? "bad" : undefined} aria-current={first + i === faulty}>
              {line.slice(0, 1000)}
            </li>
          ))}
      </ol>
    </Card>
  );
}

interface DifferenceProps {
  change: Pick<Change, "servers" | "changes">;
  /** Any value may be a secret, because a descriptor's variables can stand anywhere. */
  hidesValues: boolean;
}

export function Difference({ change: { servers, changes }, hidesValues }: DifferenceProps): ReactElement {
  const textOf = (value: unknown): string => {
    if (hidesValues) return "(hidden)";
    if (value === runMarker) return "(managed by muster run)";
    return typeof value === "string" ? value : JSON.stringify(value, null, 2);
  };
  const list = (ids: string[]): ReactNode =>
    ids.length > 0 && (
      <>
        <Tags tags={ids.slice(0, shownMax)} />
        {ids.length > shownMax && `and ${ids.length - shownMax} more`}
      </>
    );
  return (
    <>
      <Facts
        facts={{
          "New servers": list(servers.added),
          "Removed servers": list(servers.removed),
          "Changed servers": list(servers.changed),
          "Need a restart": list(servers.restarted),
        }}
      />
      <ul className="items changes">
        {changes.slice(0, shownMax).map(({ path, before, after }, i) => (
          <li key={i}>
            <div>
              <p className="muted">{path.join(" › ")}</p>
              {before !== null && <del className="code bad">{textOf(before)}</del>}
              {after !== null && <ins className="code good">{textOf(after)}</ins>}
            </div>
          </li>
        ))}
        {changes.length > shownMax && (
          <li>
            And {count(changes.length - shownMax, "more change")}, which <code>muster app diff</code> shows.
          </li>
        )}
      </ul>
    </>
  );
}
