import { type ComponentType, type ReactElement, useEffect, useMemo, useRef } from "react";
import { hasLogin } from "../data/client";
import { GridContext, useGrid } from "../data/grid";
import { href, usePlace } from "../data/location";
import { useFeed } from "../data/stream";
import type { Caller } from "../data/types";
import { ApplicationPage, Applications } from "../pages/applications";
import { Cluster } from "../pages/cluster";
import { Deploy } from "../pages/deploy";
import { Events } from "../pages/events";
import { NodePage, Nodes } from "../pages/nodes";
import { Overview } from "../pages/overview";
import { consoleOf, Replicas } from "../pages/replicas";
import { ServerPage } from "../pages/server";
import { Servers } from "../pages/servers";
import { ServicePage } from "../pages/service";
import { Services } from "../pages/services";
import { Icon, type IconName } from "../parts/icon";
import { Missing } from "../parts/layout";
import { Notices } from "../parts/notices";
import { Ago, capitalised, count } from "../parts/text";
import { Waiting } from "./login";
import { Search } from "./search";
import { switchTheme } from "./theme";

const pages: { page: IconName; List: ComponentType; One?: ComponentType<{ name: string }> }[] = [
  { page: "overview", List: Overview },
  { page: "services", List: Services, One: ServicePage },
  { page: "servers", List: Servers, One: ServerPage },
  { page: "nodes", List: Nodes, One: NodePage },
  { page: "applications", List: Applications, One: ApplicationPage },
  { page: "replicas", List: Replicas },
  { page: "cluster", List: Cluster },
  { page: "events", List: Events },
];

interface Session {
  logIn: () => void;
  logOut: () => void;
}

function Sidebar({ logIn, logOut }: Session): ReactElement {
  const { caller, problems, isOld } = useGrid();
  const current = usePlace().page.replace("deploy", "applications") || "overview";
  return (
    <aside className="sidebar">
      <a className="brand" href={href("overview")}>
        <img src="icon.svg" alt="" width={32} />
        <span>
          <strong>Muster</strong>
          <small className="muted">{caller.instance}</small>
        </span>
      </a>
      <Search />
      <nav aria-label="Pages">
        {pages.map(({ page }) => (
          <a key={page} href={href(page)} aria-current={page === current ? "page" : undefined}>
            <Icon name={page} />
            {capitalised(page)}
            {page === "overview" && problems.size > 0 && (
              <span className="state bad" aria-hidden>
                {problems.size}
              </span>
            )}
          </a>
        ))}
      </nav>
      <span className="unseen" role="status">
        {count(problems.size, "problem")}
      </span>
      <footer>
        <p className={isOld ? "pulse bad" : "pulse good"}>
          {isOld ? "Lost" : "Live from"} {caller.replica}
        </p>
        <p className="row">
          {hasLogin() && <span title={`Right: ${caller.right}`}>{caller.name}</span>}
          <button className="link" onClick={hasLogin() ? logOut : logIn}>
            {hasLogin() ? "Log out" : "Log in"}
          </button>
          <button className="theme" aria-label="Switch between light and dark" onClick={switchTheme}>
            <Icon name="theme" />
          </button>
        </p>
      </footer>
    </aside>
  );
}

function Lost({ since }: { since: string }): ReactElement {
  const { caller, replicas } = useGrid();
  usePlace(); // the links lead to the same view
  const others = [...replicas.values()].filter((one) => one.name !== caller.replica && consoleOf(one));
  return (
    <div className="note warn lost row">
      <strong role="alert">Replica {caller.replica} does not answer.</strong>
      <span>
        This page is stale: contact was lost <Ago time={since} />. Trying again…
      </span>
      {others.map((one) => (
        <a key={one.name} href={consoleOf(one)}>
          Go to {one.name}
        </a>
      ))}
    </div>
  );
}

function Content(): ReactElement {
  const { page, name, parameters } = usePlace();
  const main = useRef<HTMLElement>(null);
  const instance = parameters.get("instance");
  useEffect(() => {
    scrollTo(0, 0);
    main.current?.focus({ preventScroll: true });
  }, [page, name, instance]);
  const { List, One } = pages.find((one) => one.page === (page || "overview")) ?? { List: page === "deploy" && Deploy };
  return (
    <main ref={main} tabIndex={-1} className={useGrid().isOld ? "page old" : "page"}>
      {name && One ? <One key={name} name={name} /> : List ? <List /> : <Missing page="overview" name={page} />}
    </main>
  );
}

interface ShellProps extends Session {
  caller: Caller;
  onLoginRefused: () => void;
}

export function Shell({ caller, onLoginRefused, ...session }: ShellProps): ReactElement {
  const { snapshot, lostAt } = useFeed(onLoginRefused);
  const grid = useMemo(
    () => snapshot && { ...snapshot, caller, isOld: lostAt !== undefined },
    [snapshot, caller, lostAt],
  );
  if (!grid) return <Waiting failure={lostAt && "The replica does not answer."} />;
  return (
    <GridContext value={grid}>
      <Notices>
        <div className="shell">
          <Sidebar {...session} />
          <div>
            {lostAt && <Lost since={lostAt} />}
            <Content />
          </div>
        </div>
      </Notices>
    </GridContext>
  );
}
