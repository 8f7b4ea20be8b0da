import type { ReactElement } from "react";
import { useServerState } from "../data/grid";
import { href } from "../data/location";
import type { Server } from "../data/types";
import { Icon } from "./icon";
import { toneOf, urgencyOf } from "./state";
import { byName } from "./text";

const namedMax = 12;
const tilesMax = 60;

/** Servers at a glance: a few with their names, and many as squares. `more` leads to those that do not fit. */
export function Tiles({ servers, more }: { servers: Server[]; more: string }): ReactElement {
  const stateOf = useServerState();
  const tiles = servers.map((server) => ({ id: server.id, state: stateOf(server) }));
  tiles.sort((a, b) => (tiles.length > tilesMax ? urgencyOf(a.state) - urgencyOf(b.state) : 0) || byName(a.id, b.id));
  return (
    <div className="tiles">
      {tiles.slice(0, tilesMax).map(({ id, state }) => (
        <a
          key={id}
          className={`tile ${toneOf(state)}`}
          href={href("servers", id)}
          title={`${id}: ${state}`}
          aria-label={`${id}: ${state}`}
        >
          <Icon name={toneOf(state)} />
          {tiles.length <= namedMax && <span>{id}</span>}
        </a>
      ))}
      {tiles.length > tilesMax && <a href={more}>{tiles.length - tilesMax} more</a>}
    </div>
  );
}
