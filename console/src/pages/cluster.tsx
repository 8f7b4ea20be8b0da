import type { ReactElement } from "react";
import { withQuery } from "../data/client";
import { useGrid, useValues } from "../data/grid";
import { useParameter } from "../data/location";
import { useAnswer } from "../data/polling";
import type { Key, Member } from "../data/types";
import { Card, Empty, Failure, Page } from "../parts/layout";
import { State } from "../parts/state";
import { type Column, Table } from "../parts/table";
import { longestWord, Tags } from "../parts/text";

const keysMax = 2000;
const nodesMax = 10;

const memberColumns: Column<Member>[] = [
  { title: "Member", value: ({ name }) => name },
  { title: "Roles", value: ({ roles }) => roles.join(" "), cell: ({ roles }) => <Tags tags={roles} /> },
  { title: "Address", value: ({ address }) => address, cell: ({ address }) => <code>{address}</code> },
];

function RunsOn({ nodes }: { nodes: string[] }): ReactElement {
  const { members } = useGrid();
  const dead = nodes.filter((name) => members.get(name)?.state === "unreachable");
  return (
    <>
      {dead.slice(0, nodesMax).map((name) => (
        <State key={name} state="unreachable" of={name} />
      ))}
      <Tags tags={nodes.filter((name) => !dead.includes(name)).slice(0, nodesMax)} />
    </>
  );
}

const keyColumns: Column<Key>[] = [
  { title: "Key", value: ({ key }) => key },
  { title: "Actors", width: "6rem", value: ({ actors, unreachable = 0 }) => actors - unreachable },
  { title: "Unreachable", width: "8rem", value: ({ unreachable }) => unreachable },
  { title: "Runs on", value: ({ nodes }) => nodes.join(" "), cell: ({ nodes }) => <RunsOn nodes={nodes} /> },
  { title: "Messages", value: ({ type }) => type, cell: ({ type }) => <code>{type}</code> },
];

function Keys({ title }: { title: "Keys" | "Singletons" }): ReactElement {
  const noun = title.toLowerCase();
  const [query] = useParameter(noun);
  const list = (match?: string): string => withQuery(`cluster/${noun}`, { limit: String(keysMax), match });
  const first = useAnswer<Key[]>(list());
  // The table filters only the rows that it has, so the replica searches if there are more.
  const match = title === "Keys" && first.answer?.length === keysMax && longestWord(query);
  const found = useAnswer<Key[]>(!!match && list(match));
  const { answer, failure } = match && found.answer?.length ? found : first;
  return (
    <Card title={title} aside={answer?.length === keysMax && `The first ${keysMax}; muster cluster ${noun} lists all`}>
      {answer ? (
        <Table noun={noun} rows={answer} columns={keyColumns} isBare={answer.length < 10} />
      ) : (
        <Failure sentence={failure} />
      )}
    </Card>
  );
}

export function Cluster(): ReactElement {
  const members = useValues(useGrid().members);
  const empty = (
    <Empty
      title="This replica has joined no cluster"
      example={"cluster.name=shop\ncluster.listen=tcp -h 10.0.0.1 -p 4070\ncluster.seeds=tcp -h 10.0.0.2 -p 4070"}
    >
      Give the replicas these properties, and C++ actors can offer and follow services:
    </Empty>
  );
  return (
    <Page title="Cluster" about="The programs with actors, as this replica sees them.">
      <Card title="Members">
        <Table
          noun="members"
          rows={members}
          columns={memberColumns}
          stateOf={(one) => one.state}
          isBare={members.length < 10}
          empty={empty}
        />
      </Card>
      {members.length > 0 && (
        <>
          <Keys title="Singletons" />
          <Keys title="Keys" />
        </>
      )}
    </Page>
  );
}
