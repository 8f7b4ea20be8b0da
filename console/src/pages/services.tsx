import type { ReactElement } from "react";
import { serviceState, useGrid, useValues } from "../data/grid";
import type { Service } from "../data/types";
import { Card, Empty, Link, Page } from "../parts/layout";
import { Shares } from "../parts/state";
import { type Column, Table } from "../parts/table";
import { Tags } from "../parts/text";

const columns: Column<Service>[] = [
  { title: "Service", value: ({ name }) => name, cell: ({ name }) => <Link page="services" name={name} /> },
  {
    title: "Instances",
    width: "28%",
    value: (one) => one.passing + one.warning + one.critical + one.idle,
    cell: ({ passing, warning, critical, idle, starting }) => (
      <Shares counts={{ passing, warning, critical, starting, idle: idle - starting }} />
    ),
  },
  { title: "Source", width: "14%", value: ({ sources }) => sources.join(", ") },
  {
    title: "Tags",
    value: ({ tags }) => tags.join(" "),
    cell: ({ tags }) => <Tags tags={tags.slice(0, 10)} />,
  },
];

const empty = (
  <Empty title="No services yet" example="muster services register web --port 8080 --tcp localhost:8080">
    Deploy an application, point a client of Consul at this replica, or register a port by hand:
  </Empty>
);

export const Services = (): ReactElement => (
  <Page
    title="Services"
    about="What can be reached where: registered programs, Ice adapters, deployed servers and actors."
  >
    <Card>
      <Table
        noun="services"
        rows={useValues(useGrid().services)}
        columns={columns}
        stateOf={serviceState}
        empty={empty}
      />
    </Card>
  </Page>
);
