// Follows what has left the host: servers that the agent only lists, and containers.
import { lastingName } from '../../../../core/host/containers/container.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { HostService } from '../../../../core/data/model/host-service.ts';
import type { ListContainers } from '../host/container-names.ts';
import type { PlannedService, RememberedService } from './plan.ts';

type Plans = ReadonlyMap<string, PlannedService>;

const STOPPED = { state: 'found', down: true, reason: 'It has stopped, and the agent did not watch it.' } as const;

export class Departures {
  #stopped: { readonly service: HostService; readonly at: Millis }[] = [];
  /** The containers of remembered servers that an engine has listed, and whether it still does. */
  readonly #isListed = new Map<string, boolean>();

  /** Without these, the first page would turn green when a server breaks. */
  get stopped(): HostService[] {
    return this.#stopped.map(({ service }) => service);
  }

  notePlans(before: Plans, after: Plans, at: Millis): void {
    for (const [id, { name, port, runsIn, readBy, settleReadings }] of before)
      if (!after.has(id) && readBy === undefined && settleReadings === 0 && runsIn.container === undefined)
        this.#stopped.push({ service: { name, port, ...runsIn, ...STOPPED }, at });
    // It may be back on another port.
    const started = [...after].flatMap(([id, { name }]) => (before.has(id) ? [] : name));
    this.#stopped = this.#stopped.filter(
      (one) => at - one.at < limits.services.stoppedMs && !started.includes(one.service.name),
    );
  }

  /** False for a container that no engine knew, because that may have crashed. */
  readonly isRemoved = (container = ''): boolean => this.#isListed.get(container) === false;

  async noteContainers(servers: readonly Pick<RememberedService, 'runsIn'>[], list?: ListContainers): Promise<void> {
    const wanted = servers.flatMap(({ runsIn }) => runsIn?.container ?? []);
    const listed = wanted.length === 0 ? [] : ((await list?.()) ?? []);
    for (const name of this.#isListed.keys()) this.#isListed.set(name, false);
    for (const { name } of listed) this.#isListed.set(lastingName(name), true);
    for (const name of this.#isListed.keys()) if (!wanted.includes(name)) this.#isListed.delete(name);
  }
}
