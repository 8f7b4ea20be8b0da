import { type ReactElement, useMemo } from "react";
import { path, post, withQuery } from "../data/client";
import { useGrid, useRight, useServerState } from "../data/grid";
import { href } from "../data/location";
import { useAnswer } from "../data/polling";
import type { Server, ServerDetail } from "../data/types";
import { Action, allowDown, type Option } from "../parts/action";
import { Card, Facts, Failure, Link, Missing, Page } from "../parts/layout";
import { Problems } from "../parts/problems";
import { useShowValues } from "../parts/show_values";
import { State } from "../parts/state";
import { Ago, inSeconds, mebibytes, withoutColours } from "../parts/text";
import { Log } from "./log";
import { isDrained } from "./nodes";

function ServerActions({ server: { id, node, state, enabled } }: { server: Server }): ReactElement {
  const staysDisabled = isDrained(useGrid().nodes.get(node));
  const action = (verb: string, more?: { warning?: string; options?: Option[]; outcome?: string }): ReactElement => (
    <Action
      verb={verb}
      subject={id}
      {...more}
      run={(inputs) => post(withQuery(path`servers/${id}/${verb.toLowerCase()}`, inputs))}
    />
  );
  // A verb and its opposite share one button, so that it keeps the focus.
  return (
    <>
      {state === "inactive"
        ? action("Start")
        : action("Stop", {
            warning: `This ends its process on ${node}. It may start again on demand or by itself, unless you disable it first.`,
          })}
      {action("Restart", {
        warning: `This withdraws the server from its groups, ends its process on ${node}, and starts a new one.`,
        options: [allowDown],
      })}
      {enabled === false
        ? action("Enable", {
            outcome: staysDisabled ? `it stays disabled until you resume the drained node ${node}.` : undefined,
          })
        : action("Disable", {
            warning:
              "Clients will not find this server, and it will not start again until you enable it. A running process stays.",
          })}
    </>
  );
}

function Environment({ variables }: { variables: string[] }): ReactElement {
  const [showsValues, checkbox] = useShowValues();
  return (
    <>
      <p>
        <code>{variables.map((one) => (showsValues ? one : one.replace(/=.*/s, "=(hidden)"))).join(" ")}</code>
      </p>
      {checkbox}
    </>
  );
}

function KnownServer({ server }: { server: Server }): ReactElement {
  const { applications, nodes } = useGrid();
  const application = applications.get(server.application);
  const revision = useMemo(() => [server, application], [server, application]);
  const { answer: detail, failure } = useAnswer<ServerDetail>(path`servers/${server.id}`, revision);
  const { last_failure: lastFailure } = detail ?? server;
  const stateOf = useServerState();
  const isAdmin = useRight("admin");
  return (
    <Page title={server.id} parent={["servers"]} state={stateOf(server)} actions={<ServerActions server={server} />}>
      <Problems types={["server"]} subject={server.id} />
      {isDrained(nodes.get(server.node)) && (
        <p className="note warn">
          Node {server.node} is drained, so this server cannot start.{" "}
          <a href={href("nodes", server.node)}>Resume it on the node’s page</a>.
        </p>
      )}
      <Failure sentence={failure} />
      <div className="pair">
        <Card title="Process">
          <Facts
            facts={{
              State: server.pid ? `${server.state}, process ${server.pid}` : server.state,
              Node: <Link page="nodes" name={server.node} />,
              Application: <Link page="applications" name={server.application} />,
              Service: detail?.service && <Link page="services" name={detail.service} />,
              Port: detail?.port,
              Activation: detail?.activation,
              Started: server.started_at && <Ago time={server.started_at} />,
              Restarts: server.restarts,
              Crashes: server.crashes,
              Memory: mebibytes(server.memory_bytes),
              "CPU time": inSeconds(server.cpu_s),
              Command: detail?.exe && <code>{[detail.exe, ...(detail.options ?? [])].join(" ")}</code>,
              Environment: !!detail?.environment?.length && (
                <Environment key={server.id} variables={detail.environment} />
              ),
            }}
          />
        </Card>
        {!!detail?.adapters?.length && (
          <Card title="Adapters">
            <ul className="items">
              {detail.adapters.map(({ id, group, endpoints }) => (
                <li key={id}>
                  <State state={endpoints ? "active" : "inactive"} />
                  <div>
                    <p>
                      {group && `${id} in `}
                      <Link page="services" name={group ?? id} />
                    </p>
                    <code className="muted">{endpoints}</code>
                  </div>
                </li>
              ))}
            </ul>
          </Card>
        )}
      </div>
      {lastFailure && (
        <Card title="Last failure">
          <ul className="items">
            <li>
              <div>
                {lastFailure.cause}
                {lastFailure.output && <pre>{withoutColours(lastFailure.output)}</pre>}
              </div>
              <Ago time={lastFailure.time} />
            </li>
          </ul>
        </Card>
      )}
      {isAdmin ? (
        <Log server={server} files={["stderr", "stdout", ...(detail?.logs ?? [])]} />
      ) : (
        <p className="muted">An administrator’s login also shows the log and the properties.</p>
      )}
      {detail?.properties && (
        <Card title="Properties">
          <Facts facts={detail.properties} isCode />
        </Card>
      )}
    </Page>
  );
}

export function ServerPage({ name }: { name: string }): ReactElement {
  const server = useGrid().servers.get(name);
  return server ? <KnownServer server={server} /> : <Missing page="servers" name={name} />;
}
