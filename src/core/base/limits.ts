// Everything has a limit. This is the index of the limits. They are in limits/, with what happens when they are reached, and check-limits.ts
// makes sure that they fit together. Each comment there describes the fields up to the next one. A limit that users can run into is also
// named in scripts/reference/user-limits.ts, which puts its comment into docs/reference/limits.md.
import { access, certificates, signOn } from './limits/access.ts';
import { alerts } from './limits/alerts.ts';
import {
  clock,
  commands,
  health,
  memory,
  moving,
  overload,
  slowness,
  peers,
  supervisor,
  transport,
} from './limits/brokers.ts';
import { checks } from './limits/checks.ts';
import { connections } from './limits/connections.ts';
import { containers } from './limits/containers.ts';
import { control } from './limits/control.ts';
import { statusPages } from './limits/status-pages.ts';
import { annotations, dashboard, dashboards } from './limits/dashboards.ts';
import { history } from './limits/history.ts';
import { hostChanges } from './limits/host-changes.ts';
import { http, mcp } from './limits/http.ts';
import { kubernetes } from './limits/kubernetes.ts';
import { logFailures } from './limits/log-failures.ts';
import { logCounts } from './limits/log-counts.ts';
import { logLines } from './limits/log-lines.ts';
import { logSearch } from './limits/log-search.ts';
import { deltas, imports, protocols, remoteWrite, senders } from './limits/protocols.ts';
import { log, raft, snapshots } from './limits/raft.ts';
import { compute, explain, promql, queries, stepCache, subscriptions, webTransport } from './limits/reading.ts';
import { redis } from './limits/redis.ts';
import { requests, userFile } from './limits/requests.ts';
import { agent, fleet, frames, ingest, pacing, rowQueue, schemas, shard, tick } from './limits/rows.ts';
import { scrape } from './limits/scrape.ts';
import { disks, scripts } from './limits/scripts.ts';
import { figures, jobs, series } from './limits/series.ts';
import { services } from './limits/services.ts';
import { sites } from './limits/sites.ts';
import { systemd } from './limits/systemd.ts';
import { names, targets } from './limits/targets.ts';
import { inspector, upkeep } from './limits/upkeep.ts';

export const limits = {
  raft,
  log,
  snapshots,
  frames,
  schemas,
  scrape,
  scripts,
  disks,
  sites,
  services,
  connections,
  systemd,
  targets,
  names,
  kubernetes,
  series,
  figures,
  jobs,
  shard,
  subscriptions,
  queries,
  compute,
  explain,
  dashboards,
  annotations,
  hostChanges,
  webTransport,
  promql,
  stepCache,
  supervisor,
  commands,
  upkeep,
  health,
  memory,
  overload,
  slowness,
  peers,
  transport,
  http,
  mcp,
  tick,
  rowQueue,
  pacing,
  moving,
  userFile,
  certificates,
  access,
  signOn,
  control,
  ingest,
  requests,
  protocols,
  deltas,
  senders,
  remoteWrite,
  imports,
  redis,
  clock,
  history,
  alerts,
  logFailures,
  logLines,
  logSearch,
  logCounts,
  checks,
  statusPages,
  agent,
  containers,
  fleet,
  inspector,
  dashboard,
} as const;

/** The limits of the log as a type, so that tests can pass smaller ones. */
export type LogLimits = Readonly<Record<keyof typeof limits.log, number>>;

export type SnapshotLimits = Readonly<Record<keyof typeof limits.snapshots, number>>;
