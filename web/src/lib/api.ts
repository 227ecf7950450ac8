// The parts of the API's responses that typed source uses. A Go test compares each interface with
// the server's type of the same name. Times are RFC 3339 strings, and durations are nanoseconds.

export interface Answer {
  error?: { Text: string };
  mistakes?: unknown[];
}

export interface Reboot {
  nodes: string[];
  skipped?: string[];
  node: string;
  step: string;
  halted?: string;
}

export interface Status {
  node: string;
  quorate: boolean;
  fencing_optional?: boolean;
  revision: number;
  level?: string;
  headline?: string;
  label?: Label;
  problems?: Warning[];
  nodes: Node[];
  resources: Resource[];
  services?: ServiceStatus[];
  named_services?: NamedService[];
  databases?: Database[];
  volumes?: Volume[];
  failures?: Failure[];
  reboot?: Reboot;
  devices?: Device[];
  restarts?: Restart[];
  tiebreaker?: Tiebreaker;
}

export interface Label {
  word: string;
  note?: string;
  level: 'ok' | 'off' | 'busy' | 'warn' | 'bad' | 'unknown';
}

export interface Tiebreaker {
  kind: string;
  address: string;
  state: string;
  summary: string;
  nodes?: TiebreakerNode[];
  error?: string;
  degraded?: string;
  invalid?: string;
}

export interface TiebreakerNode {
  name: string;
  store: string;
  latency?: number;
}

export interface Node {
  name: string;
  state: string;
  label?: Label;
  leader?: boolean;
  witness?: boolean;
  voter?: boolean;
  reachable: boolean;
  addresses?: string[];
}

export interface Resource {
  id: string;
  kind: string;
  agent?: string;
  state: string;
  on?: Instance[];
  starting_on?: string[];
  maintenance?: boolean;
  members?: Resource[];
  checks?: CheckStatus[];
  address?: string;
  takeover?: string;
  backups?: string[];
  unfit?: string[];
  held_outside?: boolean;
  backends?: Backend[];
  migration?: { summary: string };
  containers?: Container[];
}

export interface Container {
  name: string;
  image?: string;
  state: string;
  label: Label;
}

export interface CheckStatus {
  name: string;
  results?: CheckResult[];
}

export interface CheckResult {
  node: string;
  state: string;
  reason?: string;
}

export interface Timeline {
  sites?: Availability[];
}

export interface Availability {
  service: string;
  site?: string;
  ratio: number;
}

export interface Backend {
  node: string;
  state: string;
  share: number;
  connections?: number;
  reason?: string;
}

export interface Instance {
  node: string;
  unknown?: boolean;
  failed?: string;
  stopping?: boolean;
  unhealthy?: string;
  paused?: boolean;
}

export interface ServiceStatus {
  id: string;
  kind: string;
  state: string;
  label?: Label;
  stateless?: boolean;
  unmanaged?: boolean;
  unserved?: string;
  volume?: string;
  on?: string[];
  replicas?: string[];
  maybe_on?: string[];
  stopped_members?: string[];
}

export interface NamedService {
  name: string;
  resources: string[];
  volumes?: string[];
  state: 'up' | 'at-risk' | 'down' | 'unknown' | 'stopped';
  label?: Label;
  on?: string[];
  reason?: string;
  remedy?: string;
  fix?: Mend;
  needs_action?: boolean;
}

export interface Explanation {
  placement: string[];
  other_nodes?: string[];
}

export interface Database {
  id: string;
  state: string;
  label?: Label;
  timeline?: number;
  copies: Copy[];
  connection?: string;
  jdbc?: string;
  promote_after?: string;
}

export interface Copy {
  node: string;
  state: string;
  label?: Label;
  confirms?: boolean;
  lag_bytes?: number;
  done_bytes?: number;
  total_bytes?: number;
  problem?: string;
  restart_due?: string[];
  findings?: CopyFinding[];
}

export interface CopyFinding {
  text: string;
}

export interface Volume {
  id: string;
  primary?: string;
  encrypted?: boolean;
  copies: VolumeCopy[];
}

export interface VolumeCopy {
  node: string;
  state: 'missing' | 'current' | 'stale' | 'synchronising' | 'set-aside';
  label?: Label;
  percent?: number;
  rehearsal?: Rehearsal;
}

export interface Rehearsal {
  time: string;
  error?: string;
  starts?: Record<string, number>;
}

export interface Failure {
  resource: string;
  node: string;
  operation: string;
  count?: string;
  bars?: boolean;
}

export interface Restart {
  resource: string;
}

export interface Device {
  id: string;
  state: string;
}

export interface Event {
  time: string;
  kind: string;
  severity: string;
  text: string;
  stage?: string;
  resource?: string;
  details?: Record<string, string>;
}

export interface Warning {
  code?: string;
  service?: string;
  level: string;
  text: string;
  hint?: string;
  fix?: Mend;
}

export interface Mend {
  command: string;
  order?: string;
  resource?: string;
  node?: string;
}

export interface Trouble {
  code: string;
  level: string;
  text: string;
  detail?: string;
  mend?: Mend;
  forecast?: boolean;
}

export interface Verdict extends Trouble {
  others?: Trouble[];
}

export interface Former {
  revision: number;
  by?: string;
  note?: string;
}

export interface Report {
  unknown?: string;
  services?: Service[];
  singles?: Scenario[];
  quorum: Quorum;
  fencing?: FencePath[];
  links?: Network[];
  spare: Spare;
}

export interface Readiness extends Report {
  remarks?: Trouble[];
}

export interface Service {
  id: string;
  on?: string[];
  next?: string;
  spares?: NodeFitness[];
  not_verified?: Unverified[];
}

export interface Unverified {
  text: string;
  nodes?: string[];
  remedy: string;
}

export interface NodeFitness {
  node: string;
  verdict: string;
  requests?: string[];
  verified?: string[];
  faults?: string[];
}

export interface Scenario {
  faults: string[];
  effects?: Effect[];
}

export interface Effect {
  service: string;
  outcome: string;
  outage?: number;
  why?: string;
  unfit?: boolean;
}

export interface Quorum {
  voters: number;
  present: number;
  text: string;
}

export interface FencePath {
  node: string;
  works: boolean;
  proven?: string;
}

export interface Network {
  link: number;
  down?: string[];
}

export interface Spare {
  fits: boolean;
  text: string;
}
