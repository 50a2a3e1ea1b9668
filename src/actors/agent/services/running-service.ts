// Reads one service, with --services auto.
//
//   found ─▶ tried ─┬─▶ read ─▶ a target of the scraper, until it is forgotten
//              ▲    └─▶ refused, or busy
//              └───────────┘ later, or at once after a change
//
// Invariants
//   1. A service has no series before it was read once. Afterwards, a failure sets its own `up` metric to 0, and not that of the job.
//      A server that is full is the exception to both: it is up, and has the series that say why it refuses the agent.
//   2. The agent connects only while the service listens, because another program may take its port.
//   3. Once a service has been read, its password goes to no server of another user. The owner is looked up before each connection.
import { existsSync } from 'node:fs';
import { cached } from '../../../core/cached.ts';
import { describeError } from '../../../core/errors.ts';
import type { Millis } from '../../../core/ids.ts';
import { instanceName } from '../../../core/instances.ts';
import { limits } from '../../../core/limits.ts';
import type { HostService } from '../../../core/services/host-service.ts';
import type { PageAddress } from '../../../core/services/nginx-pages.ts';
import { shellWord } from '../../../core/services/shell.ts';
import { endsOf, troublesIn } from '../../../core/services/trouble-series.ts';
import type { Clock } from '../../../streams/clock.ts';
import { whenAborted } from '../../../streams/run-work.ts';
import { readUserFile } from '../../stores/user-file.ts';
import { readText } from '../host/files.ts';
import { createProblemLog } from '../problem-log.ts';
import type { ScrapedTarget } from '../scrape/running-target.ts';
import { findMountpoint } from './mountpoint.ts';
import { idOf, type PlannedService } from './plan.ts';
import { type Access, Busy, type Found, Full, type Network, type Reader, Recovering, Refusal } from './reader.ts';
import { fileOf, type Remembered } from './remembered.ts';
import { readerOf } from './scan-host.ts';
import { servicePage } from './service-page.ts';

export interface RunningServicePorts extends Network {
  readonly hostId: string;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
  readonly intervalMs: Millis;
  /** The name of the agent's user. */
  readonly user: string;
  /** The absolute path of the directory of `remembered`. It also has the passwords. */
  readonly directory: string;
  readonly remembered: Remembered;
  /** Called when the service has been read for the first time, or is forgotten. */
  readonly changed: () => void;
}

const { retryMs, quickRetries, rareRetryMs, recovery, portsMax } = limits.services;
const { waitMs } = limits.scrape;

const SERVER_IS_DOWN =
  /^((?:pg|redis|nginx|haproxy|mysql|mongodb|memcached|pgbouncer|apache|phpfpm|bind)_up)(?:\{.*\})? 0\n/m;
const LINE_LENGTH = 1_000;

const placeOf = (found: Found | null): string => JSON.stringify([found?.address, found?.owner, found?.pages]);

const ownerOf = ({ found, ownersAt }: PlannedService) => found?.owner ?? ownersAt(found?.address ?? '')[0];

class Silent extends Busy {}

export class RunningService {
  readonly #ports: RunningServicePorts;
  readonly #report: (problem: string) => void;
  readonly #warnOfPart: (problem: string) => void;
  readonly #kept = new Map<() => unknown, unknown>();
  readonly #worked: Set<string>;
  /** Those of its last page, which may be that of an earlier agent. */
  #troubles: readonly string[];
  #hasWrittenPage = false;
  #plan: PlannedService;
  #session: (() => Promise<string>) | null = null;
  #closing = new AbortController();
  #failure: { error: unknown; count: number; retryAt: Millis; cue: string } | null = null;
  #isTrying = false;
  /** The last of its pages that was asked for. */
  #askedAddress = '';
  /** Set while the page of an exporter says that its server is down. */
  #serverProblem = '';
  #directory = '';
  #mountpoint: string | undefined;

  constructor(plan: PlannedService, ports: RunningServicePorts) {
    [this.#plan, this.#ports] = [plan, ports];
    this.#worked = new Set(plan.remembered?.worked);
    this.#troubles = plan.remembered?.troubles ?? [];
    this.#report = createProblemLog(`${plan.name} on port ${plan.port}`, ports);
    this.#warnOfPart = createProblemLog(`${plan.name} on port ${plan.port}`, ports);
  }

  get shown(): HostService {
    const { name, port, found, wasRead } = this.#plan;
    const error = this.#failure?.error;
    const file = `${this.#ports.directory}/${idOf(this.#plan)}`;
    const stopped = `It has stopped; if it was removed on purpose, delete ${file}.`;
    if (found === null) return { name, port, state: 'read', down: true, reason: stopped };
    if (error instanceof Refusal)
      return { name, port, state: 'refused', reason: error.message, ...(error.remedy && { remedy: error.remedy }) };
    const state = wasRead ? 'read' : 'found';
    if (error instanceof Full) return { name, port, state, reason: `It refuses clients: ${error.message}.` };
    const reason = error === undefined ? '' : `The agent cannot read it: ${describeError(error)}.`;
    return { name, port, state, ...(reason && { down: true, reason }) };
  }

  /** What it needs of its host. The file system stays known while it is down. */
  get needs(): Pick<HostService, 'mountpoint' | 'upstreams'> {
    const places = this.#plan.found?.master?.upstreams?.flatMap((upstream) => upstream.places) ?? [];
    const ports = [...new Set(places.filter((place) => typeof place === 'number'))].sort((a, b) => a - b);
    return {
      ...(this.#mountpoint !== undefined && { mountpoint: this.#mountpoint }),
      ...(ports.length > 0 && { upstreams: ports.slice(0, portsMax) }),
    };
  }

  /** A server in a container, or at an address from the settings, may have other files than this host. */
  #storesIn(directory: string): void {
    const { found, runsIn } = this.#plan;
    if (directory === this.#directory || found?.owner === undefined || runsIn.container !== undefined) return;
    this.#directory = directory;
    if (directory.startsWith('/')) void findMountpoint(directory).then((mountpoint) => (this.#mountpoint = mountpoint));
  }

  get hasTarget(): boolean {
    return this.#plan.wasRead || this.#failure?.error instanceof Full;
  }

  get target(): ScrapedTarget {
    const { hostId, intervalMs } = this.#ports;
    const { name: job, port, found } = this.#plan;
    const address = (found?.pages !== undefined && this.#failure === null && this.#askedAddress) || found?.address;
    return {
      ...{ key: `${hostId}/${job}:${port}`, job, url: address || `${job}:${port}`, isLoopback: true },
      ...{ labels: { instance: instanceName(hostId), job, port: `${port}` }, discoveredLabels: { job } },
      ...{ intervalMs, timeoutMs: waitMs, namesError: true, canEnd: true, read: (_, signal) => this.#page(signal) },
      outage: () => this.shown.reason ?? this.#serverProblem,
    };
  }

  /** Takes the plan of each round, and tries a service that has never been read, if that is due. */
  follow(plan: PlannedService): void {
    const { found, wasRead } = plan;
    // A session has the password, and HTTP sends it with each request.
    if (placeOf(found) !== placeOf(this.#plan.found)) this.stop();
    if (this.#plan.wasRead && !wasRead) this.#worked.clear();
    this.#plan = plan;
    const worked = [...this.#worked].sort();
    const troubles = this.#troubles;
    const { remembered: saved } = plan;
    if (saved !== undefined && String([worked, troubles]) !== String([saved.worked, saved.troubles]))
      this.#ports.remembered.add({ ...saved, runsIn: plan.runsIn, worked, troubles });
    // Its owner may have been unknown when it was first read.
    if (wasRead && plan.trusted === undefined && found !== null && ownerOf(plan) !== undefined) this.#remember(plan);
    if (this.hasTarget || found === null || this.#isTrying) return;
    this.#isTrying = true;
    void this.#read(found).then((page) => {
      this.#isTrying = false;
      if (page !== null) this.#remember(plan);
      if (page !== null || this.hasTarget) this.#ports.changed();
    });
  }

  #remember(plan: PlannedService): void {
    const { name, port, found } = plan;
    const worked = [...this.#worked].sort();
    const troubles = this.#troubles;
    this.#ports.remembered.add({ name, port, home: found?.home ?? '', owner: ownerOf(plan) ?? '', worked, troubles });
  }

  /** Closes its connection. */
  stop(): void {
    this.#closing.abort(new Busy('it has stopped'));
    [this.#closing, this.#session] = [new AbortController(), null];
  }

  async *#page(signal: AbortSignal): AsyncIterable<string> {
    const { known, found, isLeaving, readBy } = this.#plan;
    if (isLeaving || readBy !== undefined) {
      // After this last page the target ends, which marks its series as stale. Otherwise its job would count as silent.
      yield `${known.up ?? 'up'} NaN\n`;
      this.#ports.remembered.remove(this.#plan);
      return this.#ports.changed();
    }
    if (known.up !== undefined) return yield* this.#pageOfReader(known.up);
    try {
      if (found === null || found.obstacle !== undefined) throw new Error('it does not listen');
      let down: string | undefined;
      let lastLine = '';
      for await (const piece of this.#access(found, signal).fetchPage()) {
        const text = lastLine + piece;
        if (known.name.endsWith('_exporter')) down ??= SERVER_IS_DOWN.exec(text)?.[1];
        lastLine = text.slice(text.lastIndexOf('\n') + 1).slice(0, LINE_LENGTH);
        yield piece;
      }
      this.#serverProblem = down === undefined ? '' : `The exporter answers, but cannot read its server: ${down} is 0.`;
      this.#failure = null;
    } catch (error) {
      this.#failure = { error, count: 0, retryAt: 0, cue: '' };
      throw error;
    }
  }

  async *#pageOfReader(up: string): AsyncIterable<string> {
    const plan = this.#plan;
    const read = plan.found === null ? null : await this.#read(plan.found);
    if (plan.found === null) this.#report('it has stopped');
    const error = plan.found === null ? null : this.#failure?.error;
    const page = read ?? (error instanceof Full ? error.page : null);
    const earlier = this.#hasWrittenPage ? [] : this.#troubles;
    this.#troubles = troublesIn(page ?? '');
    this.#hasWrittenPage = true;
    // One that has only been full is not known to let the agent in, so it cannot be down.
    yield `# TYPE ${up} gauge\n${up} ${page === null ? (plan.wasRead ? 0 : 'NaN') : 1}\n${page ?? ''}${endsOf(earlier, this.#troubles)}`;
    if (plan.wasRead || error instanceof Full) return;
    if (read !== null) this.#remember(plan);
    this.#ports.changed();
  }

  /** Returns null after a failure, and while the next try is not due. */
  async #read(found: Found): Promise<string | null> {
    const { clock, remembered } = this.#ports;
    const before = this.#failure;
    const cue = () => JSON.stringify([remembered.touchedAt(), found, readText(this.#passwordFile)]);
    if (before !== null && clock.monotonic() < before.retryAt && before.cue === cue()) return null;
    const cueBefore = cue();
    try {
      // The server may have closed a connection that was open, at a restart or because it was idle.
      const wasOpen = this.#session !== null;
      const page = await this.#askPatiently(found).catch((error: unknown) => {
        if (!wasOpen || [Silent, Full, Refusal, Recovering].some((kind) => error instanceof kind)) throw error;
        return this.#askPatiently(found);
      });
      this.#failure = null;
      this.#report('');
      return page;
    } catch (error) {
      const isRefusal = error instanceof Refusal;
      const count = before !== null && describeError(before.error) === describeError(error) ? before.count + 1 : 1;
      const isRare = count > quickRetries && !(error instanceof Busy);
      const pauseMs = (this.#plan.wasRead && !isRefusal) || error instanceof Full ? 0 : isRare ? rareRetryMs : retryMs;
      this.#failure = { error, count, retryAt: clock.monotonic() + pauseMs, cue: cueBefore };
      this.#report(describeError(error));
      return null;
    }
  }

  /** A server whose crashes keep step with the readings would otherwise seem to be down. */
  async #askPatiently(found: Found, tries: number = recovery.tries): Promise<string> {
    try {
      return await this.#ask(found);
    } catch (error) {
      const hasJustWorked = this.#plan.wasRead && this.#failure === null;
      if (!(error instanceof Recovering && hasJustWorked) || tries === 0) throw error;
      const closing = this.#closing;
      await new Promise<void>((resolve) => this.#ports.clock.after(recovery.pauseMs, resolve));
      if (closing.signal.aborted) throw error;
      return this.#askPatiently(found, tries - 1);
    }
  }

  async #ask(found: Found): Promise<string> {
    if (found.obstacle !== undefined) throw new Refusal(found.obstacle, found.remedy);
    const closing = this.#closing;
    const timer = this.#ports.clock.after(waitMs, () => closing.abort(new Silent(`no answer in ${waitMs / 1000} s`)));
    let stopListening = () => {};
    let reader: Reader | undefined;
    try {
      reader = await readerOf(this.#plan.known);
      closing.signal.throwIfAborted();
      const read = (this.#session ??= reader.open(this.#access(found, closing.signal), this.#plan.known));
      return await new Promise((resolve, reject) => {
        stopListening = whenAborted(closing.signal, () => reject(closing.signal.reason));
        read().then(resolve, reject);
      });
    } catch (error) {
      if (this.#closing === closing) this.stop();
      throw (error instanceof Silent && reader?.whySilent?.(this.#access(found, closing.signal))) || error;
    } finally {
      timer.cancel();
      stopListening();
    }
  }

  get #passwordFile(): string {
    return this.#plan.settings['password-file'] ?? `${this.#ports.directory}/${idOf(this.#plan)}.password`;
  }

  #access(found: Found, signal: AbortSignal): Access {
    const { user, directory, connect } = this.#ports;
    const [{ name, settings }, file] = [this.#plan, this.#passwordFile];
    const isGiven = settings['password-file'] !== undefined;
    const ask = `read -rsp "Password of ${name}: " p && echo && printf "%s\\n" "$p" > "$0"`;
    const passwordRemedy = `sudo${isGiven ? '' : ` -u ${shellWord(user)}`} bash -c 'umask 77; ${ask}' ${shellWord(file)}`;
    let password = '';
    try {
      if (isGiven || existsSync(file)) password = readUserFile(file).replace(/[\r\n]+$/, '');
    } catch (error) {
      const chown = `sudo chown ${shellWord(user)} ${shellWord(file)}`;
      const remedy = existsSync(file) ? chown : `${passwordRemedy} && ${chown}`;
      throw new Refusal(`The agent cannot read its password: ${describeError(error)}.`, remedy);
    }
    const guard = (address: string) => password === '' || this.#checkOwner(found, address);
    const login = password === '' ? {} : { basicAuth: { username: settings.user ?? '', password } };
    const lastFound = () => this.#plan.found ?? found;
    return {
      ...{ settings, user, password, passwordRemedy, signal },
      get found() {
        return lastFound();
      },
      storesIn: (path) => this.#storesIn(path),
      now: () => this.#ports.clock.monotonic(),
      worked: this.#worked,
      kept: <T>(create: () => T) => cached(this.#kept, create, create) as T,
      retryCommand: `sudo touch -c ${shellWord(directory)}`,
      warn: (problem) => this.#warnOfPart(problem),
      connect: async () => {
        guard(found.address);
        return connect(found.address, signal);
      },
      fetchPage: (at: PageAddress = found) => {
        guard(at.socketPath ?? at.address);
        this.#askedAddress = at.socketPath ?? at.address;
        return servicePage(this.#ports, at, signal, { ...login, remedy: found.remedy });
      },
    };
  }

  /** @throws Refusal if another user may answer at the address. */
  #checkOwner(found: Found, address: string): void {
    const { trusted, ownersAt } = this.#plan;
    const meant = trusted?.owner ?? found.owner;
    const other = [found.owner, ...ownersAt(address)].find((owner) => owner !== undefined && owner !== meant);
    if (meant === undefined || other === undefined) return;
    const message = `The user ${other} runs it now, not ${meant}, so it gets no password.`;
    if (trusted === undefined) throw new Refusal(message);
    const remedy = `sudo rm ${shellWord(`${this.#ports.directory}/${fileOf(trusted)}`)}`;
    throw new Refusal(`${message} If that is intended, run this.`, remedy);
  }
}
