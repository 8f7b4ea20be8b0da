import type { ReactElement } from "react";
import { path, post, remove, withQuery } from "../data/client";
import { useGrid, useRight, useServerState } from "../data/grid";
import { href } from "../data/location";
import { useAnswer } from "../data/polling";
import type { Application, Rollout } from "../data/types";
import { Action, allowDown } from "../parts/action";
import { Card, Empty, Failure, Link, Missing, Page } from "../parts/layout";
import { Problems } from "../parts/problems";
import { Shares, tally } from "../parts/state";
import { type Column, Table } from "../parts/table";
import { Ago, count } from "../parts/text";
import { Tiles } from "../parts/tiles";
import { ServerTable } from "./servers";
import { Versions } from "./versions";

const columns: Column<Application & { states: string[] }>[] = [
  { title: "Application", value: ({ name }) => name, cell: ({ name }) => <Link page="applications" name={name} /> },
  {
    title: "Servers",
    width: "40%",
    value: ({ servers }) => servers,
    cell: ({ states }) => <Shares counts={tally(states)} />,
  },
  { title: "Version", value: ({ version }) => version },
  { title: "Revision", value: ({ revision }) => revision },
  { title: "Updated", value: ({ updated }) => updated, cell: ({ updated }) => <Ago time={updated} /> },
  { title: "By", value: (one) => one.updated_by },
];

const DeployLink = (): ReactElement | null =>
  useRight("admin") ? (
    <a className="button primary" href={href("deploy")}>
      Deploy a file
    </a>
  ) : null;

/** The progress of the application's rolling update, while there is one. */
export function RolloutCard({ name }: { name: string }): ReactElement | null {
  const { applications, problems, servers } = useGrid();
  const rollout = applications.get(name)?.rollout;
  if (!rollout) return null;
  const actions = (rollout.waiting || problems.has(`rollout_interrupted/application/${name}`)) && (
    <span className="row">
      <Action
        verb="Resume"
        subject={`the update of ${name}`}
        warning="The remaining servers restart one at a time."
        basis={rollout.id}
        options={[allowDown]}
        run={(inputs) => post(withQuery(path`applications/${name}/resume`, inputs))}
      />
      <Action
        verb="Undo"
        subject={`the update of ${name}`}
        warning={`This restarts ${count(rollout.switched, "server")} with the earlier descriptor.`}
        basis={rollout.id}
        options={[allowDown]}
        run={(inputs) => post(withQuery(path`applications/${name}/undo`, inputs))}
      />
    </span>
  );
  return (
    <Card title={`${rollout.kind === "update" ? "Rolling update" : "Rollback"} of ${name}`} aside={actions}>
      <div className="form">
        <label>
          {rollout.switched} of {count(rollout.total, "server")} switched
          {rollout.begun_by && ` · begun by ${rollout.begun_by}`}
          <progress value={rollout.switched} max={rollout.total} />
        </label>
        <Failure sentence={rollout.failure ? `Rolling back: ${rollout.failure}` : undefined} />
        <Failure sentence={rollout.waiting ? `Waiting: ${rollout.waiting}` : undefined} />
        <Tiles
          servers={[...servers.values()].filter((one) => one.application === name)}
          more={href("applications", name)}
        />
      </div>
    </Card>
  );
}

/** Why the application's last rollout has failed, until another one begins or the application changes. */
function FailedRolloutCard({ name }: { name: string }): ReactElement | null {
  const last = useAnswer<Rollout[]>(path`rollouts?app=${name}`).answer?.at(-1);
  if (last?.state !== "failed" || last.changed_since) return null;
  return (
    <Card title={`The last ${last.kind} has failed`} aside={<Ago time={last.begun} />}>
      <div className="form">
        <Failure sentence={last.failure ?? undefined} />
      </div>
    </Card>
  );
}

/** The progress of each rolling restart, or of those that concern the application `name`. */
export const RestartCards = ({ name }: { name?: string }): ReactElement[] =>
  [...useGrid().restarts]
    .filter(([, one]) => !name || one.application.split(/, ?/).includes(name))
    .map(([id, { application, switched, total, waiting, begun_by: user }]) => (
      <Card key={id} title={`Rolling restart of ${application}`}>
        <div className="form">
          <label>
            {switched} of {count(total, "server")} restarted{user && ` · begun by ${user}`}
            <progress value={switched} max={total} />
          </label>
          <Failure sentence={waiting ? `Waiting: ${waiting}` : undefined} />
        </div>
      </Card>
    ));

export function Applications(): ReactElement {
  const { applications, servers } = useGrid();
  const stateOf = useServerState();
  const rows = new Map([...applications].map(([name, one]) => [name, { ...one, states: [] as string[] }]));
  for (const server of servers.values()) rows.get(server.application)?.states.push(stateOf(server));
  const empty = (
    <Empty title="No applications yet" example="muster app sync shop.xml">
      An application is an XML file in IceGrid’s format. An administrator deploys it here, or with:
    </Empty>
  );
  return (
    <Page title="Applications" about="What is deployed." actions={<DeployLink />}>
      <Problems types={["application"]} />
      {[...applications.keys()].map((name) => (
        <RolloutCard key={name} name={name} />
      ))}
      <RestartCards />
      <Card>
        <Table noun="applications" rows={[...rows.values()]} columns={columns} empty={empty} />
      </Card>
    </Page>
  );
}

export function ApplicationPage({ name }: { name: string }): ReactElement {
  const application = useGrid().applications.get(name);
  if (!application) return <Missing page="applications" name={name} />;
  const removeIt = async (): Promise<void> => {
    await remove(withQuery(path`applications/${name}`, { "if-tag": application.tag }));
    location.hash = href("applications");
  };
  const actions = (
    <>
      <Action
        verb="Remove"
        subject={name}
        look="danger"
        warning={`This stops ${count(application.servers, "server")} and removes their data. By default, the nodes keep that data for seven days.`}
        basis={application.tag}
        run={removeIt}
      />
      <DeployLink />
    </>
  );
  return (
    <Page
      title={name}
      parent={["applications"]}
      actions={actions}
      about={
        <>
          Version {application.version}, revision {application.revision}, deployed <Ago time={application.updated} /> by{" "}
          {application.updated_by}
        </>
      }
    >
      <Problems types={["application"]} subject={name} />
      <RolloutCard name={name} />
      <RestartCards name={name} />
      <FailedRolloutCard key={`failed ${name}`} name={name} />
      <ServerTable application={name} />
      <Versions key={name} application={application} />
    </Page>
  );
}
