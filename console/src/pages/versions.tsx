// Lists an application's versions, and rolls back to one of them.
import { type ReactElement, useEffect, useRef, useState } from "react";
import { path, post, withQuery } from "../data/client";
import { useRight } from "../data/grid";
import { useParameter } from "../data/location";
import { useAnswer } from "../data/polling";
import type { Application, Rollback, Version } from "../data/types";
import { Action, allowDown } from "../parts/action";
import { Card, Failure } from "../parts/layout";
import { useShowValues } from "../parts/show_values";
import { type Column, Table } from "../parts/table";
import { Ago } from "../parts/text";
import { Difference } from "./difference";

function RollbackCard({ application, version }: { application: Application; version: string }): ReactElement {
  const { name, revision } = application;
  const [showsValues, checkbox] = useShowValues();
  const route = path`applications/${name}/rollback`;
  const { answer, failure } = useAnswer<Rollback>(withQuery(route, { version }), revision);
  const card = useRef<HTMLDivElement>(null);
  const isLoaded = answer !== undefined || failure !== undefined;
  useEffect(() => {
    if (isLoaded) card.current?.scrollIntoView();
  }, [isLoaded]);
  const lost = answer?.deletes_data_of ?? [];
  const controls = answer?.outcome === "updated" && (
    <span className="row">
      {checkbox}
      <Action
        verb="Roll back"
        subject={`${name} to version ${version}`}
        look={lost.length > 0 ? "danger" : "primary"}
        warning={`The changed servers restart one at a time.${lost.length > 0 ? ` This deletes the data of ${lost.join(", ")}.` : ""}`}
        basis={answer.tag}
        options={[allowDown]}
        run={(inputs) =>
          post(withQuery(route, { ...inputs, version, "if-tag": answer.tag, force: String(lost.length > 0) }))
        }
      />
    </span>
  );
  return (
    <div ref={card}>
      <Card title={`Back to version ${version}`} aside={controls}>
        <Failure sentence={failure} />
        {answer?.outcome === "unchanged" && (
          <p className="toolbar muted">The application already matches this version.</p>
        )}
        {answer?.outcome === "updated" && <Difference change={answer} hidesValues={!showsValues} />}
      </Card>
    </div>
  );
}

/** Versions with the same descriptor are all targets. */
function rollbackOf({ rollback_to: targets }: Version): string | undefined {
  if (!targets) return undefined;
  return targets.length === 0 ? "rollback" : `rollback to version ${targets.join(" = ")}`;
}

export function Versions({ application }: { application: Application }): ReactElement | null {
  const [chosen, choose] = useParameter("version");
  const [clicks, setClicks] = useState(0);
  const compare = (version: number): void => {
    choose(String(version));
    setClicks(clicks + 1);
  };
  const isAdmin = useRight("admin");
  const { answer } = useAnswer<Version[]>(path`applications/${application.name}/versions`, application.revision);
  if (!answer) return null;
  const columns: Column<Version>[] = [
    { title: "Version", value: ({ version }) => version },
    { title: "Deployed", value: ({ deployed }) => deployed, cell: ({ deployed }) => <Ago time={deployed} /> },
    { title: "By", value: (one) => one.deployed_by },
    { title: "Note", value: rollbackOf },
    {
      title: "Change",
      value: ({ current }) => (current ? "current" : ""),
      cell: ({ current, version }) =>
        current
          ? "current"
          : isAdmin && (
              <button className="button" onClick={() => compare(version)}>
                Compare version {version}
              </button>
            ),
    },
  ];
  return (
    <>
      <Card title="Versions">
        <Table noun="versions" rows={[...answer].reverse()} columns={columns} keepsOrder isBare />
      </Card>
      {isAdmin && chosen && <RollbackCard key={`${chosen}/${clicks}`} application={application} version={chosen} />}
    </>
  );
}
