import type { ReactElement } from "react";
import { type Grid, serviceKey, useGrid } from "../data/grid";
import { href, useParameter } from "../data/location";
import type { Problem } from "../data/types";
import { Icon } from "./icon";
import { Ago, byName, capitalised, count, Sentence, spoken, withoutColours } from "./text";

/** Causes come before their consequences. */
const subjectTypes = ["replica", "application", "node", "server", "group", "service"];

function subjectOf({ subject_type: type, subject }: Problem, { services, groups }: Grid): string {
  if (type === "replica") return href("replicas");
  if (type !== "group") return href(`${type}s`, subject);
  // An empty group is no service.
  return services.has(serviceKey(subject))
    ? href("services", subject)
    : href("applications", groups.get(subject)?.application ?? "");
}

/** All problems, or those of some types of subject, or of one subject. */
export function Problems({
  types = subjectTypes,
  subject,
}: {
  types?: string[];
  subject?: string;
}): ReactElement | null {
  const grid = useGrid();
  const [wanted, setWanted] = useParameter("problems");
  const limit = Number(wanted) || 6;
  const problems = [...grid.problems.values()]
    .filter((one) => types.includes(one.subject_type) && one.subject === (subject ?? one.subject))
    .sort((a, b) => types.indexOf(a.subject_type) - types.indexOf(b.subject_type) || byName(a.subject, b.subject));
  if (problems.length === 0) return null;
  return (
    <section className="card problems bad" aria-label="Problems">
      <header>
        <h2>{count(problems.length, "problem")}</h2>
        {problems.length > limit && (
          <button className="link" onClick={() => setWanted(String(limit + 100))}>
            Show more
          </button>
        )}
      </header>
      <ul className="items">
        {problems.slice(0, limit).map((one) => (
          <li key={`${one.kind}/${one.subject_type}/${one.subject}`}>
            <span className="tile bad">
              <Icon name="bad" />
            </span>
            <div>
              <strong>
                {spoken(one.kind)}: <a href={subjectOf(one, grid)}>{one.subject}</a>
              </strong>
              <p className="muted">
                <Sentence text={capitalised(withoutColours(one.message))} />
              </p>
            </div>
            <Ago time={one.since} />
          </li>
        ))}
      </ul>
    </section>
  );
}
