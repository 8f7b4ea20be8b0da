// The parts of docs/reference/openapi.yaml that the console reads.

export type Right = "read" | "register" | "admin";
export interface Caller {
  name: string;
  right: Right;
  instance: string;
  replica: string;
}
export interface Problem {
  kind: string;
  subject: string;
  subject_type: string;
  since: string;
  message: string;
}
export interface Notice {
  kind: string;
  message: string;
}
export interface Replica {
  takeover: "manual" | "in_sync" | "not_in_sync" | "paused" | "unknown";
  name: string;
  role: string;
  state: string;
  term: number | null;
  lag: number | null;
  version: string | null;
  host: string | null;
  url: string | null;
}
export interface Counters {
  time: string;
  locates: number;
  changes: number;
}

export interface GridNode {
  name: string;
  state: string;
  servers: number;
  running: number | null;
  load: number | null;
  version: string | null;
  host: string | null;
  address: string | null;
  certificate_expires: string | null;
}
export interface Registered {
  service: string;
  id: string;
  port: number;
  health: string;
}
export interface NodeDetail {
  registered?: Registered[];
  zone?: string | null;
  system?: string;
  processors?: number;
  data_directory?: string;
}

export interface Failure {
  time: string;
  cause: string;
  output: string;
}
export interface Server {
  id: string;
  node: string;
  application: string;
  state: string;
  enabled: boolean | null;
  withdrawn: boolean;
  pid: number | null;
  started_at: string | null;
  restarts: number | null;
  crashes?: number | null;
  memory_bytes: number | null;
  cpu_s: number | null;
  last_failure: Failure | null;
  check_failure: string | null;
}
export interface Adapter {
  id: string;
  group: string | null;
  endpoints: string | null;
}
export interface ServerDetail extends Server {
  activation?: string;
  exe?: string;
  options?: string[];
  environment?: string[];
  properties?: Record<string, string>;
  logs?: string[];
  service?: string;
  port?: number;
  adapters?: Adapter[];
}
export interface LogPiece {
  text: string;
  file_id: string;
  cursor: string;
  at_end: boolean;
}

export interface Rollout {
  application: string;
  kind: string;
  state: string;
  begun: string;
  id: string | null;
  changed_since?: boolean;
  switched: number;
  total: number;
  failure: string | null;
  waiting: string | null;
  begun_by: string | null;
}
export interface Application {
  name: string;
  version: number;
  revision: number;
  /** A replica of 0.9.0 sends none. */
  tag?: string;
  updated: string;
  updated_by: string;
  servers: number;
  rollout: Rollout | null;
}
export interface Group {
  id: string;
  application: string | null;
}
export interface Change {
  name: string;
  /** The tag of the application that was compared. */
  tag?: string;
  warnings: string[];
  outcome: string;
  servers: Record<"added" | "removed" | "changed" | "restarted", string[]>;
  /** A replica of 0.9.0 sends it only for a rollback. */
  deletes_data_of?: string[];
  changes: { path: string[]; before: unknown; after: unknown }[];
}

export interface Version {
  version: number;
  deployed: string;
  deployed_by: string;
  current: boolean;
  rollback_to?: number[] | null;
}
export type Rollback = Omit<Change, "warnings">;

export interface Service {
  name: string;
  state: string;
  passing: number;
  warning: number;
  critical: number;
  idle: number;
  starting: number;
  sources: string[];
  tags: string[];
  index: number;
}
export interface Check {
  id: string;
  kind: string;
  target: string | null;
  interval: string | null;
  remove_after: string | null;
  health: string;
  notes: string;
  output: string;
}
export interface Instance {
  id: string;
  source: string;
  address: string | null;
  port: number;
  ports?: Record<string, number>;
  health: string;
  idle: boolean;
  starting: boolean;
  reason: string | null;
  since: string;
  node: string | null;
  server: string | null;
  tags: string[];
  meta: Record<string, string>;
  checks: Check[];
  history: { time: string; health: string; reason: string | null }[];
}

export interface Member {
  name: string;
  state: string;
  address: string;
  roles: string[];
}
export interface Key {
  key: string;
  type: string;
  actors: number;
  unreachable?: number;
  nodes: string[];
}

export interface GridEvent {
  time: string;
  event: string;
  subject?: string;
  user?: string;
  address?: string;
  detail?: string;
  outcome?: string;
}
export interface EventPage {
  events: GridEvent[];
  cursor: string;
  at_end: boolean;
}

export interface Snapshot {
  problems: Map<string, Problem>;
  /** A replica of 0.9.0 sends none. */
  notices?: Map<string, Notice>;
  replicas: Map<string, Replica>;
  nodes: Map<string, GridNode>;
  applications: Map<string, Application>;
  servers: Map<string, Server>;
  groups: Map<string, Group>;
  services: Map<string, Service>;
  members: Map<string, Member>;
  restarts: Map<string, Rollout>;
}
