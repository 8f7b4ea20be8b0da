import type { ReactElement } from "react";
import { useGrid, useServerState } from "../data/grid";
import { href } from "../data/location";
import type { Server } from "../data/types";
import { Icon, type IconName } from "../parts/icon";
import { Card, Link, Page } from "../parts/layout";
import { Problems } from "../parts/problems";
import { Shares, State, tally, urgencyOf } from "../parts/state";
import { byName, capitalised, count, Sentence } from "../parts/text";
import { Tiles } from "../parts/tiles";
import { RestartCards, RolloutCard } from "./applications";
import { NoNodes } from "./nodes";
import { summaryOf, useReplicas } from "./replicas";

const nodesMax = 24;

const Total = ({ page, states }: { page: IconName; states: string[] }): ReactElement => (
  <a className="card total" href={href(page)}>
    <span className="row muted">
      <Icon name={page} />
      {capitalised(page)}
    </span>
    <strong>{states.length.toLocaleString("en")}</strong>
    <Shares counts={tally(states)} />
  </a>
);

function NodeBoxes(): ReactElement {
  const { nodes, servers } = useGrid();
  const stateOf = useServerState();
  const boxes = new Map(
    [...nodes].map(([name, node]) => [name, { node, own: [] as Server[], urgency: urgencyOf(node.state) }]),
  );
  for (const server of servers.values()) {
    const box = boxes.get(server.node);
    if (!box) continue;
    box.own.push(server);
    box.urgency = Math.min(box.urgency, urgencyOf(stateOf(server)));
  }
  const sorted = [...boxes.values()].sort(
    (a, b) => (boxes.size > nodesMax ? a.urgency - b.urgency : 0) || byName(a.node.name, b.node.name),
  );
  if (boxes.size === 0) return <NoNodes />;
  return (
    <div className="node-boxes">
      {sorted.slice(0, nodesMax).map(({ node, own }) => (
        <div className="box" key={node.name}>
          <h3>
            <Icon name="nodes" />
            <Link page="nodes" name={node.name} />
            <State state={node.state} />
          </h3>
          <p className="muted">
            {node.running === null ? count(node.servers, "server") : `${node.running} of ${node.servers} running`}
            {node.load !== null && ` · load ${node.load.toFixed(2)}`}
          </p>
          <Tiles servers={own} more={href("nodes", node.name)} />
        </div>
      ))}
      {boxes.size > nodesMax && (
        <a className="box" href={href("nodes")}>
          {count(boxes.size - nodesMax, "more node")}
        </a>
      )}
    </div>
  );
}

export function Overview(): ReactElement {
  const grid = useGrid();
  const statesOf = (items: Map<string, { state: string }>): string[] => [...items.values()].map(({ state }) => state);
  return (
    <Page title="Overview">
      <Problems />
      {grid.problems.size === 0 && !grid.isOld && (
        <p className="note good row">
          <Icon name="good" />
          <strong>No problems.</strong>Nothing needs an operator.
        </p>
      )}
      {[...(grid.notices?.values() ?? [])].map(({ kind, message }) => (
        <p className="note warn row" key={kind}>
          <Icon name="warn" />
          <strong>Notice:</strong>
          <span>
            <Sentence text={capitalised(message)} />.
          </span>
        </p>
      ))}
      {[...grid.applications.keys()].map((name) => (
        <RolloutCard key={name} name={name} />
      ))}
      <RestartCards />
      <div className="totals">
        <Total page="services" states={statesOf(grid.services)} />
        <Total page="servers" states={statesOf(grid.servers)} />
        <Total page="nodes" states={statesOf(grid.nodes)} />
        <Total page="replicas" states={statesOf(grid.replicas)} />
      </div>
      <Card
        title="The grid"
        aside={
          <span className="row minor" aria-hidden>
            {["active", "inactive", "restarting", "disabled", "failing"].map((state) => (
              <State key={state} state={state} />
            ))}
          </span>
        }
      >
        <div className="map">
          <div className="replica-boxes">
            {useReplicas().map((replica) => (
              <div className={`box ${replica.role}`} key={replica.name}>
                <h3>
                  <Icon name="replicas" />
                  <a href={href("replicas")}>{replica.name}</a>
                  <State state={replica.state} />
                </h3>
                <p className="muted">{summaryOf(replica)}</p>
              </div>
            ))}
          </div>
          <NodeBoxes />
        </div>
      </Card>
    </Page>
  );
}
