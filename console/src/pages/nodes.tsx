import { type ReactElement, useMemo } from "react";
import { path, post, withQuery } from "../data/client";
import { useGrid, useValues } from "../data/grid";
import { useAnswer } from "../data/polling";
import type { GridNode, NodeDetail, Registered } from "../data/types";
import { Action } from "../parts/action";
import { Card, Empty, Facts, Link, Missing, Page } from "../parts/layout";
import { Problems } from "../parts/problems";
import { type Column, Table } from "../parts/table";
import { count } from "../parts/text";
import { ServerTable } from "./servers";

const columns: Column<GridNode>[] = [
  { title: "Node", value: ({ name }) => name, cell: ({ name }) => <Link page="nodes" name={name} /> },
  { title: "Running", value: ({ running, servers }) => `${running ?? "?"} of ${servers}` },
  { title: "Load", value: ({ load }) => load?.toFixed(2) },
  { title: "Host", value: ({ host }) => host },
  { title: "Address", value: ({ address }) => address },
  { title: "Certificate expires", value: ({ certificate_expires }) => certificate_expires?.slice(0, 10) },
  { title: "Version", value: ({ version }) => version },
];

const registeredColumns: Column<Registered>[] = [
  { title: "Service", value: ({ service }) => service, cell: ({ service }) => <Link page="services" name={service} /> },
  { title: "Instance", value: ({ id }) => id },
  { title: "Port", value: ({ port }) => port },
];

export const isDrained = (node?: GridNode): boolean => node?.state === "drained" || node?.state === "draining";

export const NoNodes = (): ReactElement => (
  <Empty
    title="No nodes yet"
    example={`muster node --IceGrid.Node.Name=node-1 --IceGrid.Node.Data=data \\\n  --Ice.Default.Locator='${useGrid().caller.instance}/Locator:tcp -h HOST -p PORT'`}
  >
    A node starts and watches the servers of its machine. Run one on each machine:
  </Empty>
);

export const Nodes = (): ReactElement => (
  <Page title="Nodes" about="The machines that run servers.">
    <Card>
      <Table
        noun="nodes"
        rows={useValues(useGrid().nodes)}
        columns={columns}
        stateOf={(node) => node.state}
        empty={<NoNodes />}
      />
    </Card>
  </Page>
);

function KnownNode({ node }: { node: GridNode }): ReactElement {
  const { name, state, running, host, address, load, version } = node;
  const { services } = useGrid();
  const revision = useMemo(() => [state, services], [state, services]);
  const { answer: detail } = useAnswer<NodeDetail>(path`nodes/${name}`, revision);
  const action = isDrained(node) ? (
    <Action verb="Resume" subject={name} run={() => post(path`nodes/${name}/resume`)} />
  ) : (
    <Action
      verb="Drain"
      subject={name}
      look="danger"
      warning={`This hides the node’s servers from clients, and then stops ${count(running ?? 0, "running server")}. None starts until you resume the node.`}
      options={[
        {
          parameter: "force",
          name: "Drain anyway",
          effect: "even if a replica group or a deployed service is left without a member",
        },
      ]}
      run={(inputs) => post(withQuery(path`nodes/${name}/drain`, inputs))}
    >
      <label>
        Time for clients to finish
        <input name="delay" defaultValue="5s" />
      </label>
    </Action>
  );
  return (
    <Page title={name} parent={["nodes"]} state={state} actions={action}>
      <Problems types={["node"]} subject={name} />
      {host && (
        <Card title="Machine">
          <Facts
            facts={{
              Host: host,
              Address: address,
              Zone: detail?.zone,
              System: detail?.system,
              Processors: detail?.processors,
              Load: load?.toFixed(2),
              Data: detail?.data_directory,
              Version: version,
            }}
          />
        </Card>
      )}
      {!!detail?.registered?.length && (
        <Card title="Registered services">
          <Table noun="instances" rows={detail.registered} columns={registeredColumns} stateOf={(one) => one.health} />
        </Card>
      )}
      <ServerTable node={name} />
    </Page>
  );
}

export function NodePage({ name }: { name: string }): ReactElement {
  const node = useGrid().nodes.get(name);
  return node ? <KnownNode node={node} /> : <Missing page="nodes" name={name} />;
}
