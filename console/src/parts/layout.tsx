import { Fragment, type ReactElement, type ReactNode, useEffect } from "react";
import { href } from "../data/location";
import { State } from "./state";
import { capitalised, Sentence } from "./text";

interface PageProps {
  title: string;
  about?: ReactNode;
  /** A page, and perhaps a name on it. */ parent?: [string, string?];
  state?: string;
  actions?: ReactNode;
  children: ReactNode;
}

export function Page({ title, about, parent, state, actions, children }: PageProps): ReactElement {
  useEffect(() => {
    document.title = `${title} · Muster`;
  }, [title]);
  return (
    <>
      <header className="page-head">
        <div>
          {parent && <a href={href(...parent)}>‹ {parent[1] ?? capitalised(parent[0])}</a>}
          <div className="row">
            <h1>{title}</h1>
            {state && <State state={state} />}
          </div>
          {about && <p className="muted">{about}</p>}
        </div>
        <div className="row">{actions}</div>
      </header>
      {children}
    </>
  );
}

export const Card = ({
  title,
  aside,
  children,
}: {
  title?: string;
  aside?: ReactNode;
  children: ReactNode;
}): ReactElement => (
  <section className="card" aria-label={title}>
    {title && (
      <header>
        <h2>{title}</h2>
        {aside}
      </header>
    )}
    {children}
  </section>
);

/** Leaves out the facts without a value. */
export const Facts = ({ facts, isCode }: { facts: Record<string, ReactNode>; isCode?: boolean }): ReactElement => (
  <dl className={isCode ? "facts code" : "facts"}>
    {Object.entries(facts)
      .filter(([, value]) => value != null && value !== false)
      .map(([name, value]) => (
        <Fragment key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </Fragment>
      ))}
  </dl>
);

export const Empty = ({
  title,
  example,
  children,
}: {
  title: string;
  example?: string;
  children?: ReactNode;
}): ReactElement => (
  <div className="empty">
    <strong>{title}</strong>
    <p className="muted">{children}</p>
    {example && <pre>{example}</pre>}
  </div>
);

export const Missing = ({ page, name }: { page: string; name: string }): ReactElement => (
  <Page title={name} parent={[page]}>
    <Card>
      <Empty title="Not found">Nothing with this name exists. This page updates if that changes.</Empty>
    </Card>
  </Page>
);

export const Failure = ({ sentence }: { sentence?: string }): ReactElement | null =>
  sentence ? (
    <p className="note bad" role="alert">
      <Sentence text={sentence} />
    </p>
  ) : null;

export const Link = ({ page, name }: { page: string; name: string }): ReactElement => (
  <a href={href(page, name)}>{name}</a>
);
