// Finds things by their names, for the search.
import { withQuery } from "../data/client";
import { serviceState, useGrid, useServerState } from "../data/grid";
import { href } from "../data/location";
import { useAnswer } from "../data/polling";
import type { Instance, Key } from "../data/types";
import { instanceHref, instanceState } from "../pages/service";
import type { IconName } from "../parts/icon";
import { byName, longestWord, matches } from "../parts/text";

export interface Hit {
  kind: string;
  icon: IconName;
  name: string;
  target: string;
  state?: string;
}

const withOwnPage = (kind: "service" | "server" | "node" | "application", name: string, state?: string): Hit => ({
  kind,
  icon: `${kind}s`,
  name,
  target: href(`${kind}s`, name),
  state,
});

/** A hit that leads to a table which is filtered by its name. */
const inTable = (page: IconName, kind: string, name: string, state?: string): Hit => ({
  kind,
  icon: page,
  name,
  target: href(page, "", { [`${kind}s`]: name }),
  state,
});

export function useHits(query: string): Hit[] {
  const { services, servers, nodes, applications, replicas, members } = useGrid();
  const stateOf = useServerState();
  // The event stream carries no instances and no keys, because there may be millions.
  const match = longestWord(query);
  const search = (list: string): string | false => match !== "" && withQuery(list, { match, limit: "50" });
  const instances = useAnswer<(Instance & { service: string })[]>(search("instances"), match).answer ?? [];
  const keys = useAnswer<Key[]>(members.size > 0 && search("cluster/keys"), match).answer ?? [];
  return [
    ...services.values().map((one) => withOwnPage("service", one.name, serviceState(one))),
    ...servers.values().map((one) => withOwnPage("server", one.id, stateOf(one))),
    ...nodes.values().map(({ name, state }) => withOwnPage("node", name, state)),
    ...applications.keys().map((name) => withOwnPage("application", name)),
    ...replicas.values().map(({ name, state }) => inTable("replicas", "replica", name, state)),
    ...members.values().map(({ name, state }) => inTable("cluster", "member", name, state)),
    ...keys.map(({ key }) => inTable("cluster", "key", key)),
    ...instances.map((one): Hit => ({
      kind: `instance of ${one.service}`,
      icon: "services",
      name: one.id,
      target: instanceHref(one.service, one),
      state: instanceState(one),
    })),
  ]
    .filter(({ name }) => matches(name, query))
    .sort((a, b) => a.name.length - b.name.length || byName(a.name, b.name))
    .slice(0, 10);
}
