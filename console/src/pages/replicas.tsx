import type { ReactElement } from "react";
import { hasLogin, path, post, remove, withQuery } from "../data/client";
import { useGrid } from "../data/grid";
import type { Replica } from "../data/types";
import { Action } from "../parts/action";
import { Card, Empty, Page } from "../parts/layout";
import { Problems } from "../parts/problems";
import { type Column, Table } from "../parts/table";
import { byName, count } from "../parts/text";
import { Rates } from "./rates";

/** The current view in that replica's console. A login cannot follow a link, so that console asks for it again. */
export const consoleOf = ({ url }: Replica): string | undefined =>
  url?.match(/^https?:\/\//) ? `${url}/ui/${hasLogin() ? "?login" : ""}${location.hash}` : undefined;

/** The master comes first. Only the master counts lags, but each slave that is active has all confirmed changes. */
export function useReplicas(): Replica[] {
  const replicas = [...useGrid().replicas.values()];
  const hasMaster = replicas.some(({ role }) => role === "master");
  return replicas
    .map((one) => (hasMaster && one.state === "active" ? { ...one, lag: one.lag ?? 0 } : one))
    .sort((a, b) => byName(a.role, b.role) || byName(a.name, b.name));
}

const lagOf = ({ lag }: Replica): string =>
  lag === null ? "lag unknown" : lag === 0 ? "up to date" : `${count(lag, "change")} behind`;

export function summaryOf(replica: Replica): string {
  if (replica.role === "unknown") return "does not answer";
  return replica.role === "master" ? `master · term ${replica.term ?? "unknown"}` : `slave · ${lagOf(replica)}`;
}

function takeoverOf(replica: Replica, hasMaster: boolean): string {
  if (replica.role === "master") return "";
  if (replica.state !== "active")
    return replica.state === "behind" ? "No: it is catching up" : "No: it is not connected";
  if (replica.takeover === "in_sync") return "Yes, by itself";
  if (replica.takeover === "paused") return "Yes, but failover is paused";
  if (replica.takeover === "not_in_sync") return "No: the arbiter does not list it";
  if (replica.takeover === "unknown") return "Unknown: no record from the arbiter";
  return hasMaster ? "Only if you promote it" : "Only if you promote it; another slave may have more changes";
}

export function Replicas(): ReactElement {
  const replicas = useReplicas();
  const hasMaster = replicas.some(({ role }) => role === "master");
  const { instance, replica: own } = useGrid().caller;
  // Without a master, a replica promotes only itself.
  const candidates = replicas.filter(
    ({ name, role, state }) => role === "slave" && (hasMaster ? state === "active" : name === own),
  );
  const promotion = candidates.length > 0 && (
    <Action
      verb="Promote"
      subject="a slave"
      warning={
        hasMaster
          ? "The master hands over and becomes a slave. No change is lost, but client sessions and their allocations end."
          : "Make sure that the old master is not running. Changes that only it has are lost."
      }
      options={[
        { parameter: "force", name: "Promote anyway", effect: "skip the safety checks, which can lose changes" },
      ]}
      run={({ name = "", force }) => post(withQuery(path`replicas/${name}/promote`, { force }))}
    >
      <label>
        New master
        <select name="name">
          {candidates.map(({ name }) => (
            <option key={name} value={name}>
              {name}
            </option>
          ))}
        </select>
      </label>
    </Action>
  );
  const pause = replicas.some(({ takeover }) => takeover === "paused") ? (
    <Action
      verb="Resume"
      subject="takeover"
      warning="A slave in sync takes over when the master is lost."
      run={() => post(path`takeover/resume`)}
    />
  ) : (
    replicas.some(({ takeover }) => takeover === "in_sync") && (
      <Action
        verb="Pause"
        subject="takeover"
        warning="No slave takes over by itself until you resume."
        run={() => post(path`takeover/pause`)}
      />
    )
  );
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
    .filter(({ state }) => hasMaster && state === "missing")
    .map(({ name }) => (
      <Action
        key={name}
        verb={`Forget ${name}`}
        subject="for good"
        warning="The master stops reporting this slave as missing. It can still join again."
        run={() => remove(path`replicas/${name}`)}
      />
    ));
  return (
    <Page
      title="Replicas"
      about="The master takes changes. Every replica answers clients."
      actions={
        <>
          {actions}
          {pause}
          {promotion}
        </>
      }
    >
      <Problems types={["replica"]} />
      <Card>
        <Table noun="replicas" rows={replicas} columns={columns} stateOf={(one) => one.state} keepsOrder isBare />
      </Card>
      <Rates />
      {hasMaster && replicas.length === 1 && (
        <Card>
          <Empty
            title="No slave could take over"
            example={`IceGrid.Registry.ReplicaName=${own === "slave-1" ? "slave-2" : "slave-1"}\nIce.Default.Locator=${instance}/Locator:tcp -h MASTER -p PORT`}
          >
            Start a second replica on another machine, with these properties added:
          </Empty>
        </Card>
      )}
    </Page>
  );
}
