import { createContext, useContext, useMemo } from "react";
import type { Caller, Snapshot, Right, Server, Service } from "./types";

export interface Grid extends Snapshot {
  caller: Caller;
  isOld: boolean;
}

export const GridContext = createContext<Grid | undefined>(undefined);
export const useGrid = (): Grid => useContext(GridContext)!;

export function useRight(needed: Exclude<Right, "read">): boolean {
  const { right } = useGrid().caller;
  return right === "admin" || right === needed;
}

export const useValues = <Item>(items: Map<string, Item>): Item[] => useMemo(() => [...items.values()], [items]);

/** The key of a service in the snapshot. As on the server, only A to Z have a case. */
export const serviceKey = (name: string): string => name.replace(/[A-Z]/g, (letter) => letter.toLowerCase());

/** Gives one word for a service. It is idle only if it waits for a client. */
export const serviceState = ({ state, starting }: Service): string =>
  state === "idle" && starting > 0 ? "starting" : state;

/** Returns a function that sums up a server's state and problems in one word. */
export function useServerState(): (server: Server) => string {
  const { problems } = useGrid();
  return useMemo(() => {
    const failing = new Set(
      [...problems.values()].filter((one) => one.subject_type === "server").map((one) => one.subject),
    );
    return (server) => {
      if (failing.has(server.id)) return "failing";
      if (server.enabled === false) return "disabled";
      return server.withdrawn ? "restarting" : server.state;
    };
  }, [problems]);
}
