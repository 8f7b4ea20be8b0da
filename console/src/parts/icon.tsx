import type { ReactElement } from "react";

const outlines = {
  good: "M3.5 8.5l3 3 6-7",
  bad: "M4 4l8 8M12 4l-8 8",
  warn: "M8 3v6M8 12.5v.1",
  busy: "M13 8a5 5 0 11-1.7-3.8M12 1.5v3.2H8.8",
  idle: "M4.5 8h7",
  overview: "M2 2h5v5H2zM9 2h5v5H9zM2 9h5v5H2zM9 9h5v5H9z",
  services: "M8 1.5l5.5 3.2v6.6L8 14.5l-5.5-3.2V4.7zM2.5 4.7L8 8l5.5-3.3M8 8v6.5",
  servers: "M2 3h12v10H2zM4.5 6l2 2-2 2M8.5 10h3",
  nodes: "M2 2.5h12v4.5H2zM2 9h12v4.5H2zM4.5 4.75h.1M4.5 11.25h.1",
  applications: "M8 2l6 3-6 3-6-3zM2 8l6 3 6-3M2 11l6 3 6-3",
  replicas: "M3 4c0-2.7 10-2.7 10 0S3 6.7 3 4v8c0 2.7 10 2.7 10 0V4M3 8c0 2.7 10 2.7 10 0",
  cluster: "M6 2h4v4H6zM1.5 10h4v4h-4zM10.5 10h4v4h-4zM7 6l-3 4M9 6l3 4M5.5 12h5",
  events: "M8 2a6 6 0 100 12A6 6 0 008 2M8 5v3l2 1.5",
  search: "M7 2.5a4.5 4.5 0 100 9 4.5 4.5 0 000-9M10.5 10.5L14 14",
  theme: "M13.5 9.5a6 6 0 11-7-7 5 5 0 007 7",
};

export type IconName = keyof typeof outlines;

export const Icon = ({ name }: { name: IconName }): ReactElement => (
  <svg className="icon" viewBox="0 0 16 16" aria-hidden>
    <path d={outlines[name]} />
  </svg>
);
