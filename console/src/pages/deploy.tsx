import { type ChangeEvent, type ReactElement, useEffect, useState } from "react";
import { post, sentenceOf, withQuery } from "../data/client";
import { useGrid, useRight } from "../data/grid";
import type { Change } from "../data/types";
import { readXmlFiles, type XmlFiles } from "../data/xml_files";
import { Action, allowDown } from "../parts/action";
import { Card, Empty, Failure, Link, Page } from "../parts/layout";
import { useShowValues } from "../parts/show_values";
import { count, Sentence } from "../parts/text";
import { RolloutCard } from "./applications";
import { Difference, Excerpt } from "./difference";

interface Review {
  body: string;
  change?: Change;
  failure?: string;
}

/** Compares the request with what is deployed, again whenever either changes. */
function useReview(body: string): Review | undefined {
  const [review, setReview] = useState<Review>();
  const { applications, isOld } = useGrid();
  const revisions = [...applications.values()]
    .map(({ revision, updated, rollout }) => `${revision}/${updated}/${!rollout}`)
    .join();
  const isRolling = !!applications.get(review?.change?.name ?? "")?.rollout && review?.body === body;
  useEffect(() => {
    if (!body || isRolling || isOld) return;
    let isCurrent = true;
    const show = (outcome: Omit<Review, "body">): unknown => isCurrent && setReview({ body, ...outcome });
    const timer = setTimeout(
      () =>
        void post<Change>("applications/diff", body).then(
          (change) => show({ change }),
          (cause) => show({ failure: sentenceOf(cause) }),
        ),
      200,
    );
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [body, revisions, isRolling, isOld]);
  return review?.body === body ? review : undefined;
}

function DeployAction({ change, body }: { change: Change; body: string }): ReactElement {
  const { name, tag, servers, outcome, deletes_data_of: lost = [] } = change;
  const removal = servers.removed.length > 0 ? ` It removes ${count(servers.removed.length, "server")}.` : "";
  return (
    <Action
      verb="Deploy"
      subject={name}
      look={lost.length > 0 ? "danger" : "primary"}
      warning={`This adds ${count(servers.added.length, "server")} and changes ${servers.changed.length + servers.restarted.length}.${removal}`}
      basis={tag}
      options={[allowDown]}
      run={({ policy = "", loss, "allow-down": down }) => {
        const chosen = Object.fromEntries(new URLSearchParams(policy));
        // Wait, because a stored change is no success if its servers cannot start.
        const parameters = { ...chosen, "allow-data-loss": loss, "allow-down": down, wait: "true", "if-tag": tag };
        return post(withQuery("applications/sync", parameters), body);
      }}
    >
      {lost.length > 0 && (
        <label className="row">
          <input type="checkbox" name="loss" value="true" required />
          Lose the data of {lost.join(", ")}
        </label>
      )}
      {outcome === "updated" && (
        <label>
          Changed servers that run
          <select name="policy">
            <option value="rolling=true">Restart one at a time; roll back if one fails</option>
            <option value="">Restart at once, but a group's members one at a time</option>
            <option value="restart=true">Restart all at once</option>
            <option value="restart=false">Restart none; refuse if that is needed</option>
          </select>
        </label>
      )}
    </Action>
  );
}

export function Deploy(): ReactElement {
  const [showsValues, checkbox] = useShowValues();
  const [files, setFiles] = useState<XmlFiles>({});
  const [main, setMain] = useState("");
  const [words, setWords] = useState("");
  const [unreadable, setUnreadable] = useState<string>();
  const lines = words
    .split("\n")
    .map((line) => line.trim())
    .filter(Boolean);
  const variables = Object.fromEntries(
    lines.filter((line) => line.includes("=")).map((line) => line.split(/\s*=\s*(.*)/, 2) as [string, string]),
  );
  const body = main && JSON.stringify({ files, main, variables, targets: lines.filter((line) => !line.includes("=")) });
  const { change, failure } = useReview(body) ?? {};
  const take = (read: XmlFiles, sentence?: string): void => {
    setFiles(read);
    setMain(Object.keys(read).find((name) => read[name]?.includes("<application")) ?? Object.keys(read)[0] ?? "");
    setUnreadable(sentence);
  };
  const choose = ({ target }: ChangeEvent<HTMLInputElement>): void => {
    readXmlFiles([...(target.files ?? [])]).then(take, (cause: Error) => take({}, cause.message));
    target.value = ""; // so that the same file can be chosen again once it is corrected
  };
  if (!useRight("admin"))
    return (
      <Page title="Deploy" parent={["applications"]}>
        <Card>
          <Empty title="This needs an administrator’s login" />
        </Card>
      </Page>
    );
  return (
    <Page
      title="Deploy"
      parent={["applications"]}
      about="Nothing changes until you have seen the difference and confirmed it."
    >
      <Card>
        <div className="form pair">
          <div className="stack">
            <label className="drop">
              <strong>Choose or drop XML files</strong>
              <span className="muted">{main || "The application, and the files that it includes"}</span>
              <input type="file" multiple onChange={choose} />
            </label>
            <label className="link">
              Or choose a whole directory
              <input className="unseen" type="file" {...{ webkitdirectory: "" }} onChange={choose} />
            </label>
          </div>
          <div className="stack">
            <label>
              Variables and targets, one on each line
              <textarea
                rows={4}
                placeholder={"name=value\ntarget"}
                spellCheck={false}
                value={words}
                onChange={(event) => setWords(event.target.value)}
              />
            </label>
            {Object.keys(files).length > 1 && (
              <label>
                Main file
                <select value={main} onChange={(event) => setMain(event.target.value)}>
                  {Object.keys(files).map((name) => (
                    <option key={name}>{name}</option>
                  ))}
                </select>
              </label>
            )}
          </div>
        </div>
      </Card>
      <Failure sentence={unreadable ?? failure} />
      {failure && <Excerpt files={files} sentence={failure} />}
      {change?.warnings.map((warning, i) => (
        <p key={i} className="note warn">
          <Sentence text={warning} />
        </p>
      ))}
      {change && <RolloutCard name={change.name} />}
      {change?.outcome === "unchanged" && (
        <p className="note good" role="status">
          <Link page="applications" name={change.name} /> is deployed as this file describes it.
        </p>
      )}
      {change && change.outcome !== "unchanged" && (
        <Card
          title={`${change.name} will be ${change.outcome}`}
          aside={
            <span className="row">
              {checkbox}
              <DeployAction change={change} body={body} />
            </span>
          }
        >
          <Difference change={change} hidesValues={!showsValues} />
        </Card>
      )}
    </Page>
  );
}
