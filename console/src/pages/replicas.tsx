import type { ReactElement } from "react";
import { path, remove } from "../data/client";
import { useGrid } from "../data/grid";
import type { Replica } from "../data/types";
import { Action } from "../parts/action";
import { Card, Empty, Page } from "../parts/layout";
import { Problems } from "../parts/problems";
import { type Column, Table } from "../parts/table";
import { byName, count } from "../parts/text";
import { Rates } from "./rates";

/** The current view in that replica's console. */
export const consoleOf = ({ url }: Replica): string | undefined =>
  url?.match(/^https?:\/\//) ? `${url}/ui/${location.hash}` : undefined;

/** The master comes first. */
export const useReplicas = (): Replica[] =>
  [...useGrid().replicas.values()].sort((a, b) => byName(a.role, b.role) || byName(a.name, b.name));

export const lagOf = ({ lag }: Replica): string =>
  lag === null ? "lag unknown" : lag === 0 ? "up to date" : `${count(lag, "change")} behind`;

function takeoverOf(replica: Replica, hasMaster: boolean): string {
  if (replica.role === "master") return "";
  if (replica.state !== "active")
    return replica.state === "behind" ? "No: it is catching up" : "No: it is not connected";
  return hasMaster ? "Yes: it has each confirmed change" : "If no other slave has more changes";
}

export function Replicas(): ReactElement {
  const replicas = useReplicas();
  const hasMaster = replicas.some(({ role }) => role === "master");
  const { instance } = useGrid().caller;
  const columns: Column<Replica>[] = [
    {
      title: "Replica",
      value: ({ name }) => name,
      cell: (one) => (consoleOf(one) ? <a href={consoleOf(one)}>{one.name}</a> : one.name),
    },
    { title: "Role", width: "5.5rem", value: ({ role }) => role },
    { title: "Lag", value: (one) => (one.role === "master" ? "" : lagOf(one)) },
    { title: "Could take over", width: "26%", value: (one) => takeoverOf(one, hasMaster) },
    { title: "Term", width: "4.5rem", value: ({ term }) => term },
    { title: "Host", value: ({ host }) => host },
    { title: "Version", width: "6rem", value: ({ version }) => version },
  ];
  const actions = replicas
    .filter(({ state }) => state === "missing")
    .map(({ name }) => (
      <Action
        key={name}
        verb={`Forget ${name}`}
        subject="for good"
        warning="The master stops missing this slave. It can still join again."
        run={() => remove(path`replicas/${name}`)}
      />
    ));
  return (
    <Page title="Replicas" about="The master takes changes. Every replica answers clients." actions={actions}>
      <Problems types={["replica"]} />
      <Card>
        <Table noun="replicas" rows={replicas} columns={columns} stateOf={(one) => one.state} keepsOrder isBare />
      </Card>
      <Rates />
      {hasMaster && replicas.length === 1 && (
        <Card>
          <Empty
            title="No slave could take over"
            example={`IceGrid.Registry.ReplicaName=slave-1\nIce.Default.Locator=${instance}/Locator:tcp -h MASTER -p PORT`}
          >
            Start a second replica on another machine, with these properties added:
          </Empty>
        </Card>
      )}
    </Page>
  );
}
