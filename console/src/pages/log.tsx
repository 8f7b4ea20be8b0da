import { type ReactElement, useLayoutEffect, useRef, useState } from "react";
import { call, path } from "../data/client";
import { useParameter } from "../data/location";
import { usePolling } from "../data/polling";
import type { LogPiece } from "../data/types";
import { Card } from "../parts/layout";
import { withoutColours } from "../parts/text";

const charactersMax = 200_000;
const bothStreams = "stdout and stderr";
/** The file in which a node combines both streams of a program without Ice. */
const journal = "output";

const read = (server: string, file: string, lines: number, cursor: string, signal: AbortSignal): Promise<LogPiece> =>
  call<LogPiece>(path`servers/${server}/logs?file=${file}&lines=${String(lines)}&cursor=${cursor}`, { signal });

/** Returns the files that hold the server's two streams, as `muster logs` chooses them. */
async function filesOfStreams(server: string, signal: AbortSignal): Promise<string[]> {
  const identify = async (file: string): Promise<string | undefined> =>
    (await read(server, file, 0, "", signal).catch(() => undefined))?.file_id;
  if (await identify(journal)) return [journal];
  const [output, errors] = await Promise.all([identify("stdout"), identify("stderr")]);
  if (!output || output === errors) return ["stderr"];
  return errors ? ["stdout", "stderr"] : ["stdout"];
}

/** Removes the time and the stream's name with which each line of the journal begins. */
const withoutLeads = (text: string): string =>
  text.replaceAll("\x1e", "\n").replace(/^[\d:.T-]{23}Z std(out|err)[ +]/gm, "");

/** Follows the end of a server's log, unless the reader has scrolled away from it. */
export function Log({ server, files }: { server: string; files: string[] }): ReactElement {
  const [chosen, choose] = useParameter("log");
  const file = chosen || bothStreams;
  const [text, setText] = useState("");
  const [follows, setFollows] = useState(true);
  const view = useRef<HTMLPreElement>(null);
  const failure = usePolling(file, 500, () => {
    const cursors = new Map<string, string>();
    let followed = [file];
    let hasText = false;
    setText("");
    return async (signal) => {
      // Choose again until there is text, because a server that has not started yet has no files.
      if (file === bothStreams && !hasText) followed = await filesOfStreams(server, signal);
      let hasMore = false;
      for (const one of followed) {
        const piece = await read(server, one, 500, cursors.get(one) ?? "", signal);
        cursors.set(one, piece.cursor);
        setText((before) => (before + piece.text).slice(-charactersMax));
        hasText ||= piece.text !== "";
        hasMore ||= !piece.at_end && piece.text !== "";
      }
      return hasMore;
    };
  });
  useLayoutEffect(() => {
    if (follows) view.current?.scrollTo(0, view.current.scrollHeight);
  }, [text, follows]);
  const controls = (
    <span className="row">
      <label className="row">
        <input type="checkbox" checked={follows} onChange={() => setFollows(!follows)} />
        Follow
      </label>
      <select aria-label="File" value={file} onChange={(event) => choose(event.target.value)}>
        {[bothStreams, ...files].map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    </span>
  );
  return (
    <Card title="Log" aside={controls}>
      {failure && <p className="toolbar muted">{failure}</p>}
      <pre
        className="log"
        role="log"
        aria-live="off"
        aria-label={file}
        tabIndex={0}
        ref={view}
        hidden={!text && !!failure}
        onScroll={({ currentTarget: box }) => setFollows(box.scrollHeight - box.scrollTop - box.clientHeight < 20)}
      >
        {withoutColours(file === bothStreams ? withoutLeads(text) : text) || "This log is empty."}
      </pre>
    </Card>
  );
}
