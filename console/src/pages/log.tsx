import { type ReactElement, useEffect, useLayoutEffect, useRef, useState } from "react";
import { call, path } from "../data/client";
import { useParameter } from "../data/location";
import { usePolling } from "../data/polling";
import type { LogPiece, Server } from "../data/types";
import { Card } from "../parts/layout";
import { withoutColours } from "../parts/text";

const charactersMax = 200_000;
/** While the reader has scrolled up, no text is dropped. Instead, no more is fetched above this size. */
const pausedCharactersMax = 10 * charactersMax;
const bothStreams = "stdout and stderr";
/** The file in which a node combines both streams of a program without Ice. */
const journal = "output";

const read = (server: string, file: string, lines: number, cursor: string, signal: AbortSignal): Promise<LogPiece> =>
  call<LogPiece>(path`servers/${server}/logs?file=${file}&lines=${String(lines)}&cursor=${cursor}`, { signal });

/** Returns the files that hold the server's two streams, as `muster logs` chooses them. Empty if there are none. */
async function filesOfStreams(server: string, signal: AbortSignal): Promise<string[]> {
  const identify = async (file: string): Promise<string | undefined> =>
    (await read(server, file, 0, "", signal).catch(() => undefined))?.file_id;
  if (await identify(journal)) return [journal];
  const [output, errors] = await Promise.all([identify("stdout"), identify("stderr")]);
  return [...(errors ? ["stderr"] : []), ...(output && output !== errors ? ["stdout"] : [])];
}

/** Removes the time and the stream's name with which each line of the journal begins. */
const withoutLeads = (text: string): string =>
  text.replaceAll("\x1e", "\n").replace(/^[\d:.T-]{23}Z std(out|err)[ +]/gm, "");

/** Drops whole lines from the beginning of a long text. */
function lastLines(text: string): string {
  if (text.length <= charactersMax) return text;
  const end = text.slice(-charactersMax);
  return end.slice(end.indexOf("\n") + 1) || end;
}

/** Follows the end of one file, unless the reader has scrolled away from it. */
function LogFile({ server, file, title }: { server: string; file: string; title: string }): ReactElement {
  const [text, setText] = useState("");
  const [follows, setFollows] = useState(true);
  const view = useRef<HTMLPreElement>(null);
  const shown = useRef({ follows, length: 0 });
  useEffect(() => {
    shown.current = { follows, length: text.length };
  }, [follows, text]);
  const failure = usePolling(file, 500, () => {
    let cursor = "";
    return async (signal) => {
      if (!shown.current.follows && shown.current.length > pausedCharactersMax) return false;
      const piece = await read(server, file, 500, cursor, signal);
      cursor = piece.cursor;
      setText((before) => (shown.current.follows ? lastLines(before + piece.text) : before + piece.text));
      return !piece.at_end && piece.text !== "";
    };
  });
  useLayoutEffect(() => {
    if (follows) view.current?.scrollTo(0, view.current.scrollHeight);
  }, [text, follows]);
  return (
    <>
      <div className="toolbar">
        <strong>{title}</strong>
        <label className="row">
          <input type="checkbox" checked={follows} onChange={() => setFollows(!follows)} />
          Follow
        </label>
        <span className="muted">{failure}</span>
      </div>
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
        {withoutColours(file === journal ? withoutLeads(text) : text).replace(/\r\n?/g, "\n") || "This log is empty."}
      </pre>
    </>
  );
}

export function Log({ server: { id, pid, state }, files }: { server: Server; files: string[] }): ReactElement {
  const [chosen, choose] = useParameter("log");
  const choice = chosen || bothStreams;
  const [streams, setStreams] = useState<string[]>();
  // A server creates its files while it starts.
  usePolling(`${pid}/${state}`, 500, () => {
    let found: string[] = [];
    return async (signal) => {
      if (found.length > 0) return;
      found = await filesOfStreams(id, signal);
      signal.throwIfAborted();
      setStreams((before) => (found.length > 0 ? found : (before ?? ["stderr"])));
    };
  });
  const shown = choice === bothStreams ? (streams ?? []) : [choice];
  const select = (
    <select aria-label="File" value={choice} onChange={(event) => choose(event.target.value)}>
      {[bothStreams, ...files].map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
  return (
    <Card title="Log" aside={select}>
      {shown.length > 1 && (
        <p className="toolbar muted">
          This server writes its two streams to separate files without times, so they are shown separately.
        </p>
      )}
      {shown.map((file) => (
        <LogFile key={file} server={id} file={file} title={file === journal ? bothStreams : file} />
      ))}
    </Card>
  );
}
