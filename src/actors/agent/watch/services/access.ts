// Gives a reader its way to one server, and keeps what the reader learns.
//
// Once a service has been read, its password goes to no server of another user. The owner is looked up before each connection.
import { existsSync } from 'node:fs';
import { cached } from '../../../../core/base/cached.ts';
import { describeError } from '../../../../core/base/errors.ts';
import type { PageAddress } from '../../../../core/host/services/nginx-pages.ts';
import { shellWord } from '../../../../core/host/services/shell.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { readUserFile } from '../../../base/stores/user-file.ts';
import { createProblemLog } from '../../../../streams/problem-log.ts';
import { findMountpoint } from './mountpoint.ts';
import { idOf, logNameOf, type PlannedService } from './plan.ts';
import { type Access, type Found, type Network, Refusal } from './reader.ts';
import { fileOf } from './remembered.ts';
import { servicePage } from './service-page.ts';

export interface AccessPorts extends Network {
  readonly clock: Clock;
  readonly warn: (message: string) => void;
  /** The name of the agent's user. */
  readonly user: string;
  /** The absolute path of the directory of remembered services. It also has the passwords. */
  readonly directory: string;
}

export class ServiceAccess {
  readonly #plan: () => PlannedService;
  readonly #ports: AccessPorts;
  readonly #warnOfPart: (problem: string) => void;
  readonly #kept = new Map<() => unknown, unknown>();
  #directory = '';
  readonly worked: Set<string>;
  /** The last of its pages that was asked for. */
  askedAddress = '';
  /** Of its data. It stays known while the server is down. */
  mountpoint: string | undefined;

  constructor(plan: () => PlannedService, ports: AccessPorts) {
    this.#plan = plan;
    this.#ports = ports;
    this.#warnOfPart = createProblemLog(logNameOf(plan()), ports);
    this.worked = new Set(plan().remembered?.worked);
  }

  get passwordFile(): string {
    return this.#plan().settings['password-file'] ?? `${this.#ports.directory}/${idOf(this.#plan())}.password`;
  }

  get #passwordRemedy(): string {
    const { name, settings } = this.#plan();
    const sudo = settings['password-file'] === undefined ? `sudo -u ${shellWord(this.#ports.user)}` : 'sudo';
    const ask = `read -rsp "Password of ${name}: " p && echo && printf "%s\\n" "$p" > "$0"`;
    return `${sudo} bash -c 'umask 77; ${ask}' ${shellWord(this.passwordFile)}`;
  }

  /** @throws Refusal */
  #readPassword(): string {
    const file = this.passwordFile;
    try {
      const isGiven = this.#plan().settings['password-file'] !== undefined;
      return isGiven || existsSync(file) ? readUserFile(file).replace(/[\r\n]+$/, '') : '';
    } catch (error) {
      const chown = `sudo chown ${shellWord(this.#ports.user)} ${shellWord(file)}`;
      const remedy = existsSync(file) ? chown : `${this.#passwordRemedy} && ${chown}`;
      throw new Refusal(`The agent cannot read its password: ${describeError(error)}.`, remedy);
    }
  }

  open(found: Found, signal: AbortSignal, password: string = this.#readPassword()): Access {
    const { user, directory, connect, clock } = this.#ports;
    const { settings } = this.#plan();
    const guard = (address: string) => password === '' || this.#checkOwner(found, address);
    const login = password === '' ? {} : { basicAuth: { username: settings.user ?? '', password } };
    const lastFound = (): Found => this.#plan().found ?? found;
    return {
      settings,
      user,
      password,
      passwordRemedy: this.#passwordRemedy,
      signal,
      get found() {
        return lastFound();
      },
      storesIn: (path) => this.#storesIn(path),
      now: () => clock.monotonic(),
      worked: this.worked,
      kept: <T>(create: () => T) => cached(this.#kept, create, create) as T,
      retryCommand: `sudo touch -c ${shellWord(directory)}`,
      warn: this.#warnOfPart,
      connect: async () => {
        guard(found.address);
        return connect(found.address, signal);
      },
      fetchPage: (at: PageAddress = found) => {
        guard(at.socketPath ?? at.address);
        this.askedAddress = at.socketPath ?? at.address;
        return servicePage(this.#ports, at, signal, { ...login, remedy: found.remedy });
      },
    };
  }

  /** A server in a container, or at an address from the settings, may have other files than this host. */
  #storesIn(directory: string): void {
    const { found, runsIn } = this.#plan();
    if (directory === this.#directory || found?.owner === undefined || runsIn.container !== undefined) return;
    this.#directory = directory;
    if (directory.startsWith('/')) void findMountpoint(directory).then((mountpoint) => (this.mountpoint = mountpoint));
  }

  /** @throws Refusal if another user may answer at the address. */
  #checkOwner(found: Found, address: string): void {
    const { trusted, ownersAt } = this.#plan();
    const meant = trusted?.owner ?? found.owner;
    const other = [found.owner, ...ownersAt(address)].find((owner) => owner !== undefined && owner !== meant);
    if (meant === undefined || other === undefined) return;
    const message = `The user ${other} runs it now, not ${meant}, so it gets no password.`;
    if (trusted === undefined) throw new Refusal(message);
    // Only root on this host may allow that. An operator's `forget` keeps the owner.
    const remedy = `sudo rm ${shellWord(`${this.#ports.directory}/${fileOf(trusted)}`)}`;
    throw new Refusal(`${message} If that is intended, run this.`, remedy);
  }
}
