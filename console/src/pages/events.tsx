import { type ReactElement, useState } from "react";
import { call, path } from "../data/client";
import { useGrid } from "../data/grid";
import { usePolling } from "../data/polling";
import type { EventPage, GridEvent } from "../data/types";
import { Card, Empty, Failure, Link, Page } from "../parts/layout";
import { type Column, Table } from "../parts/table";
import { Moment, spoken } from "../parts/text";
import { consoleOf, useReplicas } from "./replicas";

const eventsMax = 10_000;

function Subject({ event: { event, subject = "" } }: { event: GridEvent }): ReactElement {
  const noun = /_(server|node|application)$/.exec(event)?.[1];
  return noun ? <Link page={`${noun}s`} name={subject} /> : <>{subject}</>;
}

const columns: Column<GridEvent>[] = [
  { title: "Time", width: "9.5rem", value: ({ time }) => time, cell: ({ time }) => <Moment time={time} /> },
  { title: "Event", value: ({ event }) => event, cell: ({ event }) => spoken(event) },
  { title: "Subject", value: ({ subject }) => subject, cell: (event) => <Subject event={event} /> },
  { title: "User", width: "11%", value: ({ user, address }) => user ?? (address ? "" : "(Muster)") },
  { title: "From", width: "14%", value: ({ address }) => address },
  {
    title: "Detail",
    width: "26%",
    isProse: true,
    value: ({ detail = "", outcome }) => (outcome ? `outcome ${outcome}; ${detail}` : detail),
  },
];

export function Events(): ReactElement {
  const [events, setEvents] = useState<GridEvent[]>();
  const failure = usePolling("events", 500, () => {
    let cursor = "recent";
    return async (signal) => {
      const page = await call<EventPage>(path`events?cursor=${cursor}`, { signal });
      const newest = page.events.reverse();
      cursor = page.cursor;
      setEvents((before) =>
        before && newest.length === 0 ? before : [...newest, ...(before ?? [])].slice(0, eventsMax),
      );
      return !page.at_end;
    };
  });
  const { replica } = useGrid().caller;
  const master = useReplicas().find(({ role, name }) => role === "master" && name !== replica);
  const empty = (
    <Empty title="No events yet">Deploy an application, register a service or start a server, and it shows here.</Empty>
  );
  return (
    <Page
      title="Events"
      about={
        <>
          Who has changed what recently. <code>muster events</code> goes further back.
        </>
      }
    >
      {master && (
        <p className="note idle">
          A slave records only the commands that it gets. Changes are in the events of{" "}
          <a href={consoleOf(master)}>{master.name}</a>.
        </p>
      )}
      <Failure sentence={failure} />
      {events && (
        <Card>
          <Table noun="events" rows={events} columns={columns} keepsOrder wraps empty={empty} />
        </Card>
      )}
    </Page>
  );
}
