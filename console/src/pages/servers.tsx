import { type ReactElement, useMemo } from "react";
import { useGrid, useServerState } from "../data/grid";
import type { Server } from "../data/types";
import { Card, Empty, Link, Page } from "../parts/layout";
import { type Column, Table } from "../parts/table";
import { Ago, mebibytes } from "../parts/text";

const columns: Column<Server>[] = [
  { title: "Server", value: ({ id }) => id, cell: ({ id }) => <Link page="servers" name={id} /> },
  { title: "Node", value: ({ node }) => node, cell: ({ node }) => <Link page="nodes" name={node} /> },
  {
    title: "Application",
    value: ({ application }) => application,
    cell: ({ application }) => <Link page="applications" name={application} />,
  },
  {
    title: "Started",
    width: "6.5rem",
    value: (one) => one.started_at,
    cell: (one) => one.started_at && <Ago time={one.started_at} />,
  },
  { title: "Crashes", width: "5rem", value: ({ crashes }) => crashes },
  { title: "Memory", width: "6.5rem", value: (one) => one.memory_bytes, cell: (one) => mebibytes(one.memory_bytes) },
  {
    title: "Last failure",
    width: "22%",
    isProse: true,
    value: (one) => one.check_failure ?? one.last_failure?.cause,
    cell: ({ check_failure: current, last_failure: last }) =>
      current ??
      (last && (
        <>
          <Ago time={last.time} />: {last.cause}
        </>
      )),
  },
];

const empty = (
  <Empty title="No servers yet" example="muster app sync shop.xml">
    An application says which servers run on which nodes. Deploy one on the page of applications, or with:
  </Empty>
);

/** All servers, or those of a node or an application. */
export function ServerTable({ node, application }: { node?: string; application?: string }): ReactElement {
  const { servers } = useGrid();
  const rows = useMemo(
    () =>
      [...servers.values()].filter(
        (one) => one.node === (node ?? one.node) && one.application === (application ?? one.application),
      ),
    [servers, node, application],
  );
  return (
    <Card>
      <Table noun="servers" rows={rows} columns={columns} stateOf={useServerState()} empty={empty} />
    </Card>
  );
}

export const Servers = (): ReactElement => (
  <Page title="Servers" about="The programs that the nodes start and watch.">
    <ServerTable />
  </Page>
);
