import { type ReactElement, useLayoutEffect, useRef, useState } from "react";
import { call, path } from "../data/client";
import { useParameter } from "../data/location";
import { usePolling } from "../data/polling";
import type { LogPiece } from "../data/types";
import { Card } from "../parts/layout";
import { withoutColours } from "../parts/text";

const charactersMax = 200_000;

/** Follows the end of a server's log, unless the reader has scrolled away from it. */
export function Log({ server, files }: { server: string; files: string[] }): ReactElement {
  const [chosen, choose] = useParameter("log");
  const file = chosen || "stderr";
  const [text, setText] = useState("");
  const [follows, setFollows] = useState(true);
  const view = useRef<HTMLPreElement>(null);
  const failure = usePolling(file, 500, () => {
    let cursor = "";
    setText("");
    return async (signal) => {
      const piece = await call<LogPiece>(path`servers/${server}/logs?file=${file}&lines=500&cursor=${cursor}`, {
        signal,
      });
      cursor = piece.cursor;
      setText((before) => (before + piece.text).slice(-charactersMax));
      return !piece.at_end && piece.text !== "";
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
        {files.map((name) => (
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
        {withoutColours(text) || "This log is empty."}
      </pre>
    </Card>
  );
}
