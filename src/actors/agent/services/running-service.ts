// Reads one service, with --services auto.
//
//   found ─▶ tried ─┬─▶ read ─▶ a target of the scraper, until it is forgotten
//              ▲    └─▶ refused, or busy
//              └───────────┘ later, or at once after a change
//
// Invariants
//   1. A service has no series before it was read once. Afterwards, a failure sets its own `up` metric to 0, and not that of the job.
//   2. The agent connects only while the service listens, because another program may take its port.
//   3. Once a service with a known `owner` has been read, its password goes to no server of another user.
import { existsSync } from 'node:fs';
import { describeError } from '../../../core/errors.ts';
import type { Millis } from '../../../core/ids.ts';
import { instanceName } from '../../../core/instances.ts';
import { limits } from '../../../core/limits.ts';
import type { HostService } from '../../../core/services/host-service.ts';
import { shellWord } from '../../../core/services/shell.ts';
import type { Clock } from '../../../streams/clock.ts';
import { whenAborted } from '../../../streams/run-work.ts';
import { readUserFile } from '../../stores/user-file.ts';
import { readText } from '../host/files.ts';
import { createProblemLog } from '../problem-log.ts';
import type { ScrapedTarget } from '../scrape/running-target.ts';
import { idOf, type PlannedService } from './plan.ts';
import { type Access, Busy, type Found, type Network, Refusal } from './reader.ts';
import { fileOf, type Remembered } from './remembered.ts';
import { readerOf } from './scan-host.ts';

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

const { retryMs, quickRetries, rareRetryMs } = limits.services;
const { waitMs } = limits.scrape;

class Silent extends Busy {}

export class RunningService {
  readonly #ports: RunningServicePorts;
  readonly #report: (problem: string) => void;
  readonly #warnOfPart: (problem: string) => void;
  #plan: PlannedService;
  #session: (() => Promise<string>) | null = null;
  #closing = new AbortController();
  #failure: { error: unknown; count: number; retryAt: Millis; cue: string } | null = null;
  #isTrying = false;

  constructor(plan: PlannedService, ports: RunningServicePorts) {
    [this.#plan, this.#ports] = [plan, ports];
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
    const reason = error === undefined ? '' : `The agent cannot read it: ${describeError(error)}.`;
    return { name, port, state: wasRead ? 'read' : 'found', ...(reason && { down: true, reason }) };
  }

  get target(): ScrapedTarget {
    const { hostId, intervalMs } = this.#ports;
    const { name: job, port, found } = this.#plan;
    return {
      ...{ key: `${hostId}/${job}:${port}`, job, url: found?.address || `${job}:${port}`, isLoopback: true },
      ...{ labels: { instance: instanceName(hostId), job, port: `${port}` }, discoveredLabels: { job } },
      ...{ intervalMs, timeoutMs: waitMs, namesError: true, canEnd: true, read: (_, signal) => this.#page(signal) },
    };
  }

  /** Takes the plan of each round, and tries a service that has never been read, if that is due. */
  follow(plan: PlannedService): void {
    const { name, port, found, wasRead } = plan;
    // A session has the password, and HTTP sends it with each request.
    if (found?.address !== this.#plan.found?.address || found?.owner !== this.#plan.found?.owner) this.stop();
    this.#plan = plan;
    const remember = () =>
      this.#ports.remembered.add({ name, port, home: found?.home ?? '', owner: found?.owner ?? '' });
    // It may have been read by an `address` that is no longer set.
    if (wasRead && plan.trusted === undefined && found?.owner !== undefined) remember();
    if (wasRead || found === null || this.#isTrying) return;
    this.#isTrying = true;
    void this.#read(found).then((page) => {
      this.#isTrying = false;
      if (page === null) return;
      remember();
      this.#ports.changed();
    });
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
    if (known.up !== undefined) {
      const page = found === null ? null : await this.#read(found);
      if (found === null) this.#report('it has stopped');
      return yield `# TYPE ${known.up} gauge\n${known.up} ${Number(page !== null)}\n${page ?? ''}`;
    }
    try {
      if (found === null || found.obstacle !== undefined) throw new Error('it does not listen');
      yield* this.#access(found, signal).fetchPage();
      this.#failure = null;
    } catch (error) {
      this.#failure = { error, count: 0, retryAt: 0, cue: '' };
      throw error;
    }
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
      const page = await this.#ask(found).catch((error: unknown) => {
        if (!wasOpen || error instanceof Silent || error instanceof Refusal) throw error;
        return this.#ask(found);
      });
      this.#failure = null;
      this.#report('');
      return page;
    } catch (error) {
      const isRefusal = error instanceof Refusal;
      const count = before !== null && describeError(before.error) === describeError(error) ? before.count + 1 : 1;
      const isRare = count > quickRetries && !(error instanceof Busy);
      const pauseMs = this.#plan.wasRead && !isRefusal ? 0 : isRare ? rareRetryMs : retryMs;
      this.#failure = { error, count, retryAt: clock.monotonic() + pauseMs, cue: cueBefore };
      this.#report(describeError(error));
      return null;
    }
  }

  async #ask(found: Found): Promise<string> {
    if (found.obstacle !== undefined) throw new Refusal(found.obstacle, found.remedy);
    const closing = this.#closing;
    const timer = this.#ports.clock.after(waitMs, () => closing.abort(new Silent(`no answer in ${waitMs / 1000} s`)));
    let stopListening = () => {};
    try {
      const reader = await readerOf(this.#plan.known);
      closing.signal.throwIfAborted();
      const read = (this.#session ??= reader.open(this.#access(found, closing.signal), this.#plan.known));
      return await new Promise((resolve, reject) => {
        stopListening = whenAborted(closing.signal, () => reject(closing.signal.reason));
        read().then(resolve, reject);
      });
    } catch (error) {
      if (this.#closing === closing) this.stop();
      throw error;
    } finally {
      timer.cancel();
      stopListening();
    }
  }

  get #passwordFile(): string {
    return this.#plan.settings['password-file'] ?? `${this.#ports.directory}/${idOf(this.#plan)}.password`;
  }

  #access(found: Found, signal: AbortSignal): Access {
    const { user, directory, connect, fetchPage } = this.#ports;
    const [{ name, settings, trusted }, file] = [this.#plan, this.#passwordFile];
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
    if (password !== '' && trusted !== undefined && (found.owner ?? trusted.owner) !== trusted.owner)
      throw new Refusal(
        `The user ${found.owner} runs it now, not ${trusted.owner}, so it gets no password. If that is intended, run this.`,
        `sudo rm ${shellWord(`${directory}/${fileOf(trusted)}`)}`,
      );
    return {
      ...{ found, settings, user, password, passwordRemedy, signal },
      retryCommand: `sudo touch -c ${shellWord(directory)}`,
      warn: (problem) => this.#warnOfPart(problem),
      connect: () => connect(found.address, signal),
      async *fetchPage() {
        try {
          yield* fetchPage(found.address, signal, {
            // A certificate is for the public name of a server, and this connection stays on the host.
            ...{ redirectsMax: undefined, insecure: true, headers: found.serverName ? { host: found.serverName } : {} },
            ...(password !== '' && { basicAuth: { username: settings.user ?? '', password } }),
          });
        } catch (error) {
          const message = describeError(error);
          if (/^HTTP (?:5|429)/.test(message)) throw new Busy(message);
          if (!message.startsWith('HTTP ')) throw error;
          throw new Refusal(`${found.address} answers with ${message}.`, found.remedy);
        }
      },
    };
  }
}
