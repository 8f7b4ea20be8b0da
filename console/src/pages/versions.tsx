// Lists an application's versions, and rolls back to one of them.
import { type ReactElement } from "react";
import { path, post } from "../data/client";
import { useRight } from "../data/grid";
import { useParameter } from "../data/location";
import { useAnswer } from "../data/polling";
import type { Application, Rollback, Version } from "../data/types";
import { Action } from "../parts/action";
import { Card, Failure } from "../parts/layout";
import { useShowValues } from "../parts/show_values";
import { type Column, Table } from "../parts/table";
import { Ago } from "../parts/text";
import { Difference } from "./difference";

function RollbackCard({ application, version }: { application: Application; version: string }): ReactElement {
  const { name, revision } = application;
  const [showsValues, checkbox] = useShowValues();
  const target = path`applications/${name}/rollback?version=${version}`;
  const { answer, failure } = useAnswer<Rollback>(target, revision);
  const lost = answer?.deletes_data_of ?? [];
  const controls = answer?.outcome === "updated" && (
    <span className="row">
      {checkbox}
      <Action
        verb="Roll back"
        subject={`${name} to version ${version}`}
        look={lost.length > 0 ? "danger" : "primary"}
        warning={`The changed servers restart one at a time.${lost.length > 0 ? ` This deletes the data of ${lost.join(", ")}.` : ""}`}
        run={(inputs) =>
          post(
            target + path`&if-tag=${answer.tag}&force=${String(lost.length > 0)}&allow-down=${inputs.down ?? "false"}`,
          )
        }
      >
        <label className="row">
          <input type="checkbox" name="down" value="true" />
          Continue even if a node is down, or the last instance of a service must restart
        </label>
      </Action>
    </span>
  );
  return (
    <Card title={`Back to version ${version}`} aside={controls}>
      <Failure sentence={failure} />
      {answer?.outcome === "unchanged" && (
        <p className="toolbar muted">The application already matches this version.</p>
      )}
      {answer?.outcome === "updated" && <Difference change={answer} hidesValues={!showsValues} />}
    </Card>
  );
}

export function Versions({ application }: { application: Application }): ReactElement | null {
  const [chosen, choose] = useParameter("version");
  const isAdmin = useRight("admin");
  const { answer } = useAnswer<Version[]>(path`applications/${application.name}/versions`, application.revision);
  if (!answer) return null;
  const columns: Column<Version>[] = [
    { title: "Version", value: ({ version }) => version },
    { title: "Deployed", value: ({ deployed }) => deployed, cell: ({ deployed }) => <Ago time={deployed} /> },
    { title: "By", value: (one) => one.deployed_by },
    {
      title: "Change",
      value: ({ current }) => (current ? "current" : ""),
      cell: ({ current, version }) =>
        current
          ? "current"
          : isAdmin && (
              <button className="button" onClick={() => choose(String(version))}>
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
      {isAdmin && chosen && <RollbackCard key={chosen} application={application} version={chosen} />}
    </>
  );
}
