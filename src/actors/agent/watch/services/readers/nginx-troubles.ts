// Tells whether nginx is full, and whether its workers and upstreams run. nginx-prometheus-exporter has none of these series.
import { describeError } from '../../../../../core/base/errors.ts';
import type { Millis } from '../../../../../core/base/ids.ts';
import { ErrorSpell } from '../../../../../core/host/services/error-spell.ts';
import { withoutVar } from '../../../../../core/host/services/nginx-upstreams.ts';
import { Page } from '../../../../../core/host/services/page.ts';
import { type Probe, type Way, waysOf } from '../../../../../core/host/services/probe.ts';
import { type Access, type Found, Full } from '../reader.ts';
import { readListeners, readSocketPaths } from '../scan-host.ts';
import type { Outcome } from '../send-probe.ts';
import { countCrashes, type NginxMaster, type Worker, workersOf } from './nginx-workers.ts';

/** The figures of stub_status, such as `accepted`. */
export type Status = ReadonlyMap<string, number>;

const REFUSING = 'nginx_refusing_connections';
const NO_CONNECTIONS = 'its workers have reached worker_connections';
const NO_FILES = 'its workers cannot open more files';
/** nginx reads its counters one after the other, so they may differ by a few. */
const DROPS_MIN = 5;
const CLOSED = /ECONNRESET|EPIPE|TLS handshake/;

/** A server at its limit lets the agent in now and then. That must not end its alert. */
class Fullness {
  readonly #spell = new ErrorSpell().note(0, 0);
  #dropped = Number.NaN;
  #readings = 0;
  #cause = NO_CONNECTIONS;

  /** Returns the cause, if nginx counts as full. @param dropped NaN if it is not known. These drops then never count. */
  note(cause: string | undefined, dropped: number, now: Millis): string | undefined {
    if (cause !== undefined || dropped - this.#dropped >= DROPS_MIN) {
      this.#readings++;
      this.#cause = cause ?? NO_CONNECTIONS;
    }
    this.#dropped = dropped;
    return this.#spell.note(this.#readings, now).goesOn ? this.#cause : cause;
  }
}

const createFullness = () => new Fullness();
const allLackFiles = (workers: readonly Worker[]): boolean =>
  workers.length > 0 && workers.every(({ lacksFiles, isStopped }) => lacksFiles && !isStopped);

/** A request to an upstream takes two connections. If only one is left, nginx still shows its status, but answers all others with 500. */
function lacksUpstreams(status: Status, workers: readonly Worker[], { connectionsMax }: NginxMaster): boolean {
  const used = (status.get('reading') ?? 0) + 2 * ((status.get('writing') ?? 0) - 1);
  const free = workers.length * connectionsMax - used;
  return free >= 0 && free < 2 * workers.length && workers.every(({ files }) => files >= connectionsMax);
}

export function addWorkers(page: Page, status: Status, access: Access, dropsClients = false): void {
  const dropped = (status.get('accepted') ?? Number.NaN) - (status.get('handled') ?? 0);
  const { master } = access.found;
  const workers = master === undefined ? [] : workersOf(master);
  const lacksConnections = dropsClients || (master !== undefined && lacksUpstreams(status, workers, master));
  const seen = allLackFiles(workers) ? NO_FILES : lacksConnections ? NO_CONNECTIONS : undefined;
  const cause = access.kept(createFullness).note(seen, dropped, access.now());
  if (cause !== undefined) page.add(REFUSING, 1, { cause });
  if (master === undefined || workers.length === 0) return;
  page.add('nginx_workers_stopped', workers.filter(({ isStopped }) => isStopped).length);
  page.add('nginx_worker_crashes_total', access.kept(countCrashes)(master, workers));
}

/** Only one that the agent has seen listening counts. The others belong to unused sites, or a firewall forwards their ports. */
export function addUpstreams(page: Page, access: Access): void {
  const { root = '', upstreams = [] } = access.found.master ?? {};
  if (upstreams.length === 0) return;
  const hasSockets = upstreams.some(({ places }) => places.some((place) => typeof place === 'string'));
  const sockets = hasSockets ? readSocketPaths(root).map(withoutVar) : [];
  const open = new Set([...readListeners(root).map(({ port }) => port), ...sockets]);
  const { worked } = access;
  for (const name of worked) if (!upstreams.some((upstream) => upstream.name === name)) worked.delete(name);
  for (const { name, places } of upstreams) {
    const ports = places.filter((place) => typeof place === 'number').join();
    if (places.some((place) => open.has(place))) worked.add(name);
    else if (worked.has(name))
      page.add('nginx_upstream_down', 1, { upstream: name, ...(ports && { upstream_ports: ports }) });
  }
}

/** nginx answers it itself, also on a port with TLS. It is a line in the access log. */
const BAD_REQUEST: Probe = { send: 'OPTIONS * HTTP/1.0\r\n\r\n', expect: '.' };

/** Only a request tells whether workers with so many files are full, because nginx closes idle connections to make room. */
export async function withoutLogin(access: Access, send: (way: Way) => Promise<Outcome>): Promise<string> {
  const { master, endpoints = [] } = access.found;
  const [way] = waysOf([BAD_REQUEST], endpoints);
  const mayBeFull = master !== undefined && workersOf(master).some(({ files }) => files >= master.connectionsMax);
  const dropsClients = mayBeFull && way !== undefined && (await send(way)).kind === 'closed';
  const page = new Page();
  addWorkers(page, new Map(), access, dropsClients);
  addUpstreams(page, access);
  return page.text;
}

export function full(access: Access, cause: string): Full {
  access.kept(createFullness).note(cause, Number.NaN, access.now());
  return new Full(REFUSING, cause);
}

/** A worker that has no connection left accepts a client, and closes it at once. */
function isDropped(error: unknown, { master }: Found): boolean {
  if (master === undefined || !CLOSED.test(`${(error as NodeJS.ErrnoException).code} ${describeError(error)}`))
    return false;
  // A server with `return 444` also closes connections, but has few files open.
  return workersOf(master, true).some(({ files }) => files >= master.connectionsMax);
}

/** @param errors of all tries to get the page. */
export const whyClosed = (errors: readonly unknown[], access: Access): Full | undefined =>
  errors.some((error) => isDropped(error, access.found)) ? full(access, NO_CONNECTIONS) : undefined;

/** Without a free file, a worker leaves new clients in the queue of the kernel. */
export function whySilent(access: Access): Full | undefined {
  const { master } = access.found;
  return master && allLackFiles(workersOf(master, true)) ? full(access, NO_FILES) : undefined;
}
