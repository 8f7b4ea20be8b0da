import { type ReactElement, type ReactNode, useMemo } from "react";
import { path, post, remove, withQuery } from "../data/client";
import { serviceKey, serviceState, useGrid } from "../data/grid";
import { href, useParameter } from "../data/location";
import { useAnswer } from "../data/polling";
import type { Check, Instance, Service } from "../data/types";
import { Action } from "../parts/action";
import { Card, Facts, Failure, Link, Missing, Page } from "../parts/layout";
import { Problems } from "../parts/problems";
import { State } from "../parts/state";
import { type Column, Table } from "../parts/table";
import { Ago, capitalised, Moment, Tags, withoutColours } from "../parts/text";

const polledMax = 100;

const isInMaintenance = (one: Instance): boolean => one.checks.some(({ kind }) => kind === "maintenance");
export function instanceState(one: Instance): string {
  if (isInMaintenance(one)) return "maintenance";
  if (one.starting) return "starting";
  return one.idle ? "idle" : one.health;
}
const addressOf = ({ address, port }: Instance): string | null =>
  address && `${address.includes(":") ? `[${address}]` : address}:${port}`;
/** Two sources, or two nodes, may use the same id. */
const keyOf = ({ source, server, node, id }: Instance): string => `${server || !node ? source : node}/${id}`;
export const instanceHref = (service: string, one: Instance): string =>
  href("services", service, { instance: keyOf(one) });
/** Only its agent can change an instance that was registered there. */
const isInDatabase = ({ source, node }: Instance): boolean => source === "registered" && !node;
const nodeOf = ({ node, server }: Instance): ReactNode => (node && server ? <Link page="nodes" name={node} /> : node);

const columnsOf = (service: string): Column<Instance>[] => [
  {
    title: "Instance",
    value: ({ id }) => id,
    cell: (one) => <a href={instanceHref(service, one)}>{one.id}</a>,
  },
  { title: "Node", width: "10%", value: ({ node }) => node, cell: nodeOf },
  { title: "Address", width: "12.5rem", value: addressOf, cell: (one) => <code>{addressOf(one)}</code> },
  { title: "Source", width: "7rem", value: ({ source }) => source },
  {
    title: "Since",
    width: "7.5rem",
    value: ({ since }) => since,
    cell: ({ since }) => <Ago time={since} />,
  },
  { title: "Reason", width: "24%", isProse: true, value: ({ reason }) => reason },
];

function InstanceActions({ instance, service }: { instance: Instance; service: string }): ReactElement {
  const { id } = instance;
  const deregister = async (): Promise<void> => {
    await remove(path`instances/${id}`);
    location.hash = href("services", service);
  };
  return (
    <>
      {isInMaintenance(instance) ? (
        <Action
          verb="End maintenance"
          subject={`of ${id}`}
          needs="register"
          run={() => post(path`instances/${id}/maintenance?end=true`)}
        />
      ) : (
        <Action
          verb="Begin maintenance"
          subject={`of ${id}`}
          basis={addressOf(instance)}
          needs="register"
          warning={`Clients of ${service} will not find this instance until you end the maintenance.`}
          run={({ reason = "" }) => post(path`instances/${id}/maintenance?reason=${reason}`)}
        >
          <label>
            Reason
            <input name="reason" maxLength={500} />
          </label>
        </Action>
      )}
      <Action
        verb="Deregister"
        subject={id}
        needs="register"
        look="danger"
        warning={`This removes the instance at ${addressOf(instance)} from ${service}, with its checks. Its program keeps running, and is listed again only if it registers again.`}
        run={deregister}
      />
    </>
  );
}

const CheckItem = ({ check }: { check: Check }): ReactElement => (
  <li>
    <State state={check.health} />
    <div>
      <strong>{check.id}</strong>
      <p className="muted">
        {[
          check.target && `${check.target} every ${check.interval}`,
          check.kind === "ttl" && `TTL of ${check.interval}`,
          check.remove_after && `removal after ${check.remove_after}`,
          check.notes,
        ]
          .filter(Boolean)
          .join(" · ")}
      </p>
      {check.output && <pre>{withoutColours(check.output)}</pre>}
    </div>
  </li>
);

function InstancePage({ instance, service }: { instance: Instance; service: string }): ReactElement {
  const { source, server, ports = {}, tags, meta, checks, history } = instance;
  return (
    <Page
      title={instance.id}
      parent={["services", service]}
      state={instanceState(instance)}
      about={capitalised(instance.reason ?? "")}
      actions={isInDatabase(instance) && <InstanceActions instance={instance} service={service} />}
    >
      <div className="pair">
        <Card title="Instance">
          <Facts
            facts={{
              Address: instance.address && <code>{addressOf(instance)}</code>,
              Ports: Object.keys(ports).length > 0 && (
                <Tags tags={Object.entries(ports).map((pair) => pair.join(" = "))} />
              ),
              Source: source,
              Server: server && <Link page="servers" name={server} />,
              Node: nodeOf(instance),
              Since: <Ago time={instance.since} />,
              Tags: tags.length > 0 && <Tags tags={tags} />,
              Metadata: Object.keys(meta).length > 0 && (
                <Tags tags={Object.entries(meta).map((pair) => pair.join(" = "))} />
              ),
            }}
          />
        </Card>
        <Card title="History">
          <ol className="items">
            {[...history].reverse().map(({ time, health, reason }, i) => (
              <li key={i}>
                <State state={health} />
                <div>{reason}</div>
                <Moment time={time} />
              </li>
            ))}
          </ol>
        </Card>
      </div>
      {checks.length > 0 && (
        <Card title="Checks">
          <ul className="items">
            {checks.map((check) => (
              <CheckItem key={check.id} check={check} />
            ))}
          </ul>
        </Card>
      )}
    </Page>
  );
}

/**
 * Returns the instances with their latest outputs. A new output alone does not change the service's index, and only the
 * master has it at once. So this polls the master for the open instance, or for all if they are few.
 */
function useLatest(name: string, instances: Instance[], open?: Instance): Instance[] {
  const isPolled = (open ? [open] : instances.length <= polledMax ? instances : []).some(
    ({ checks }) => checks.length > 0,
  );
  const target = isPolled && withQuery(path`services/${name}`, { id: open?.id, at: "master" });
  const { answer, failure } = useAnswer<{ instances: Instance[] }>(target);
  const latest = new Map((target && !failure ? answer?.instances : [])?.map((one) => [keyOf(one), one]));
  return instances.map((one) => {
    const { health, reason, checks } = latest.get(keyOf(one)) ?? one;
    return health === one.health && checks.length === one.checks.length ? { ...one, reason, checks } : one;
  });
}

function KnownService({ service }: { service: Service }): ReactElement {
  const { name, index, tags } = service;
  const { answer, failure } = useAnswer<{ instances: Instance[] }>(path`services/${name}`, index);
  const [wanted] = useParameter("instance");
  const columns = useMemo(() => columnsOf(name), [name]);
  const isWanted = (one: Instance): boolean => keyOf(one) === wanted;
  const instances = useLatest(name, answer?.instances ?? [], answer?.instances.find(isWanted));
  const instance = instances.find(isWanted);
  if (instance) return <InstancePage key={wanted} instance={instance} service={name} />;
  return (
    <Page title={name} parent={["services"]} state={serviceState(service)} about={<Tags tags={tags.slice(0, 30)} />}>
      <Problems types={["group", "service"]} subject={name} />
      <Failure sentence={failure ?? (answer && wanted && `The instance ${wanted} is gone.`)} />
      {answer && (
        <Card>
          <Table noun="instances" rows={instances} columns={columns} stateOf={instanceState} />
        </Card>
      )}
    </Page>
  );
}

export function ServicePage({ name }: { name: string }): ReactElement {
  const service = useGrid().services.get(serviceKey(name));
  return service ? <KnownService service={service} /> : <Missing page="services" name={name} />;
}
