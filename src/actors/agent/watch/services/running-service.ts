// Runs the chart of one service (machines/service.ts), and writes its pages for the scraper.
//
//   plan ─▶ follow ─┐   ┌▶ session ─▶ reader ─┐
//                   ├───┤                     ├▶ chart ─▶ its file, and its entry in the list
//   scraper ─▶ page ┘   └▶ prober ────────────┘
//
// Invariants
//   1. A service has no series before the agent has seen it work. Afterwards, a failure sets its own `up` metric to 0. The job's `up` is 0 only if
//      a page of metrics cannot be fetched. A server that is full is up, and has the series that say why it refuses.
//   2. The agent connects only while the service listens, because another program may take its port.
import { describeError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { instanceName } from '../../../../core/base/instances.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { HostService } from '../../../../core/data/model/host-service.ts';
import { ServiceDown } from '../../../../core/host/services/scrape-error.ts';
import { endsOf, troublesIn } from '../../../../core/host/services/trouble-series.ts';
import {
  type ReadFailure,
  type ServiceEffect,
  type ServiceEvent,
  serviceMachine,
} from '../../../../machines/service.ts';
import type { Inspector } from '../../../../streams/charts/inspector.ts';
import { unlessBusy } from '../../../../streams/time/poll.ts';
import { runMachine, type Running, type Untimed } from '../../../../streams/charts/run-machine.ts';
import { readText } from '../host/files.ts';
import { createProblemLog } from '../../../../streams/problem-log.ts';
import type { ScrapedTarget } from '../scrape/running-target.ts';
import { type AccessPorts, ServiceAccess } from './access.ts';
import { ExporterPage } from './exporter-page.ts';
import { idOf, logNameOf, type PlannedService } from './plan.ts';
import { Prober, type ProberPorts } from './prober.ts';
import { Busy, type Found, Full, Refusal } from './reader.ts';
import type { Remembered } from './remembered.ts';
import { readerOf } from './scan-host.ts';
import { sendProbe } from './send-probe.ts';
import { createSession, type Session } from './session.ts';
import { type ServiceSnapshot, shownOf } from './shown.ts';

export interface RunningServicePorts extends AccessPorts, ProberPorts {
  readonly hostId: string;
  readonly inspector: Inspector;
  readonly intervalMs: Millis;
  /** If the brokers give a boot or an installation no time, the agent does (changes/announce-changes.ts). */
  readonly isChangeUnheard?: () => boolean;
  readonly remembered: Remembered;
  /** Called when the service is watched more closely than before, has a trouble, or is forgotten. */
  readonly changed: () => void;
}

const { portsMax } = limits.services;
const { waitMs } = limits.scrape;
const REFUSING = 'vedette_service_refusing_clients';

const placeOf = (found: Found | null): string => JSON.stringify([found?.address, found?.owner, found?.pages]);

function failureOf(error: unknown): ReadFailure {
  if (error instanceof Refusal) return { kind: 'refused', message: error.message, remedy: error.remedy };
  return {
    kind: error instanceof Full ? 'full' : error instanceof Busy ? 'busy' : 'failed',
    message: describeError(error),
  };
}

export class RunningService {
  readonly #ports: RunningServicePorts;
  readonly #chart: Running<ServiceSnapshot, ServiceEvent>;
  readonly #access: ServiceAccess;
  readonly #session: Session;
  readonly #prober: Prober;
  readonly #exporter: ExporterPage;
  readonly #report: (problem: string) => void;
  readonly #tryUnlessBusy = unlessBusy((found: Found) => this.#try(found));
  #plan: PlannedService;
  /** Those of its last page; undefined before the first. */
  #troubles: readonly string[] | undefined;
  /** All that the last reading depended on. It has the password, so the chart must not get it. */
  #cue = '';
  /** Set while a remembered server is read ahead of its first scrape. */
  #firstTry: Promise<unknown> | undefined;
  #wasTried = false;

  constructor(plan: PlannedService, ports: RunningServicePorts) {
    const { known, remembered, wasRead } = plan;
    this.#plan = plan;
    this.#ports = ports;
    this.#report = createProblemLog(logNameOf(plan), ports);
    this.#access = new ServiceAccess(() => this.#plan, ports);
    this.#session = createSession(known, this.#access, ports.clock);
    this.#prober = new Prober(known.probes ?? [], ports, remembered?.way);
    this.#exporter = new ExporterPage(ports, this.#access.worked);
    this.#chart = runMachine<typeof serviceMachine, ServiceEffect>(serviceMachine, {
      id: `agent/${ports.hostId}/service/${idOf(plan)}`,
      kind: 'service',
      input: {
        remembered: wasRead ? 'read' : remembered === undefined ? 'no' : 'probed',
        wasDown: remembered?.health !== 'up',
        settleMs: plan.settleReadings * ports.intervalMs,
        hasLogin: known.hasOwnProtocol === true,
      },
      clock: ports.clock,
      inspector: ports.inspector,
      onEffect: () => {
        this.#save();
        ports.changed();
      },
    });
  }

  get #state(): ServiceSnapshot['value'] {
    return this.#chart.snapshot.value;
  }

  get #failure(): ReadFailure | null {
    return this.#chart.snapshot.context.failure;
  }

  #send(event: Untimed<ServiceEvent>): void {
    this.#chart.send({ ...event, at: this.#ports.clock.monotonic() });
  }

  get shown(): HostService {
    return shownOf(this.#plan, this.#chart.snapshot);
  }

  /** What it needs of its host. */
  get needs(): Pick<HostService, 'mountpoint' | 'upstreams'> {
    const { mountpoint } = this.#access;
    const places = this.#plan.found?.master?.upstreams?.flatMap((upstream) => upstream.places) ?? [];
    const ports = [...new Set(places.filter((place) => typeof place === 'number'))].sort((a, b) => a - b);
    return {
      ...(mountpoint !== undefined && { mountpoint }),
      ...(ports.length > 0 && { upstreams: ports.slice(0, portsMax) }),
    };
  }

  get hasTarget(): boolean {
    return this.#state.watch === 'probed' || this.#state.watch === 'read';
  }

  /** True if its series may raise an alert that only forgetting ends. */
  get hasTrouble(): boolean {
    return this.#plan.found === null || this.#state.health !== 'up' || (this.#troubles?.length ?? 0) > 0;
  }

  /** For an exporter, the server that it has read, and that has stopped. */
  get stoppedServer(): PlannedService | undefined {
    return this.#plan.server === undefined && this.#state.health !== 'up' ? this.#exporter.lastServer : undefined;
  }

  /** True while only an earlier agent knows whether it can be read. */
  get isUntried(): boolean {
    return this.#firstTry !== undefined;
  }

  /** True for a new server until the agent has tried it. It may be a temporary one, and nobody can say yet whether it is watched. */
  get isUndecided(): boolean {
    return !this.hasTarget && !this.#wasTried;
  }

  get target(): ScrapedTarget {
    const { hostId, intervalMs } = this.#ports;
    const { name: job, port, found } = this.#plan;
    const asked = found?.pages !== undefined && this.#failure === null && this.#access.askedAddress;
    return {
      key: `${hostId}/${job}:${port}`,
      job,
      url: asked || found?.address || `${job}:${port}`,
      isLoopback: true,
      labels: { instance: instanceName(hostId), job, port: `${port}` },
      discoveredLabels: { job },
      intervalMs,
      timeoutMs: waitMs,
      namesError: true,
      canEnd: true,
      read: (_, signal) => this.#page(signal),
      outage: () => {
        const { downOnly, down, reason = '' } = this.shown;
        return downOnly && !down ? this.#chart.snapshot.context.trouble : reason;
      },
    };
  }

  /** Takes the plan of each round, and tries a service that has never been read, if that is due. */
  follow(plan: PlannedService): void {
    // A session has the password, and HTTP sends it with each request.
    if (placeOf(plan.found) !== placeOf(this.#plan.found)) this.#session.close();
    this.#plan = plan;
    if (this.hasTarget) this.#save();
    if (plan.found === null || plan.isLeaving || plan.readBy !== undefined || this.isUntried) return;
    if (this.hasTarget && this.#cue === '' && plan.known.up !== undefined)
      this.#firstTry = this.#read(plan.found).finally(() => (this.#firstTry = undefined));
    else this.#tryUnlessBusy(plan.found);
  }

  stop(): void {
    this.#chart.stop();
    this.#session.close();
  }

  #save(): void {
    const { name, port, found, runsIn, remembered: saved, wasRead, isLeaving, ownersAt } = this.#plan;
    const health = this.#state.health === 'down' ? saved?.health && 'down' : 'up';
    const first = wasRead || found === null ? saved : undefined;
    this.#ports.remembered.add({
      name,
      port,
      home: first?.home ?? found?.home ?? '',
      // Its owner may have been unknown when it was first read.
      owner: first?.owner || (found?.owner ?? ownersAt(found?.address ?? '')[0] ?? ''),
      runsIn,
      worked: [...this.#access.worked].sort(),
      troubles: this.#troubles ?? saved?.troubles ?? [],
      isProbed: this.#state.watch === 'probed',
      way: this.#prober.way,
      health: isLeaving && found === null ? 'moved' : health,
    });
  }

  async #try(found: Found): Promise<void> {
    const { watch } = this.#state;
    const isTroubled = this.#chart.snapshot.context.trouble !== '';
    if (watch === 'found' || (watch === 'probed' && !isTroubled)) await this.#read(found);
    // A busy server, such as one that loads its data, has not been seen working.
    const mayWork = this.#plan.known.up !== undefined && (this.#failure?.kind !== 'busy' || found.master !== undefined);
    if (this.#state.watch === 'found' && mayWork) await this.#probe(found);
    if (watch !== 'found' || this.#wasTried) return;
    this.#wasTried = true;
    this.#ports.changed();
  }

  /** Returns null after a failure, and while the next try is not due. */
  async #read(found: Found): Promise<string | null> {
    const cue = JSON.stringify([this.#ports.remembered.touches(), found, readText(this.#access.passwordFile)]);
    if (cue !== this.#cue) this.#send({ type: 'cued' });
    if (this.#state.reading !== 'due') return null;
    this.#cue = cue;
    try {
      const page = await this.#session.read(found, this.#state.watch === 'read' && this.#failure === null);
      this.#report('');
      this.#send({ type: 'read' });
      return page;
    } catch (error) {
      this.#report(describeError(error));
      this.#readFailed(error);
      return error instanceof Full ? this.#refuses(error) : null;
    }
  }

  #readFailed(error: unknown): void {
    this.#send({ type: 'read.failed', failure: failureOf(error), wasRead: this.#state.watch === 'read' });
  }

  #refuses({ message, page }: Full): string {
    this.#send({ type: 'alive', trouble: `It refuses clients: ${message}.` });
    return page;
  }

  #dead(trouble = ''): string {
    this.#send({ type: 'dead', trouble, hasExcuse: this.#ports.isChangeUnheard?.() === true });
    return '';
  }

  /** Returns the series that need no login. */
  async #probe(found: Found): Promise<string> {
    const { known } = this.#plan;
    const reader = await readerOf(known);
    const verdict = await this.#prober.ask(found);
    const access = this.#access.open(found, AbortSignal.abort(), '');
    if (verdict.kind === 'refuses')
      return this.#refuses(reader.full?.(access, verdict.cause) ?? new Full(REFUSING, verdict.cause));
    if (verdict.kind === 'down') {
      const full = reader.whySilent?.(access);
      return full === undefined ? this.#dead(`It serves no clients: ${verdict.cause}.`) : this.#refuses(full);
    }
    // Nothing may listen at an address from the settings.
    if (!this.hasTarget && this.#plan.settings.address !== undefined && this.#prober.way === undefined) return '';
    const page = await reader.withoutLogin?.(access, (way) => sendProbe(this.#ports, way, waitMs));
    this.#send({ type: 'alive', trouble: '' });
    return page ?? '';
  }

  async *#page(signal: AbortSignal): AsyncIterable<string> {
    // A session takes one reading at a time.
    if (this.#state.watch === 'read') await this.#firstTry;
    const { known, isLeaving, readBy } = this.#plan;
    if (isLeaving || readBy !== undefined) {
      // After this last page the target ends, which marks its series as stale. Otherwise its job would count as silent.
      yield `${known.up ?? 'up'} NaN\n`;
      this.#ports.remembered.remove(this.#plan);
      return this.#ports.changed();
    }
    if (known.up === undefined) return yield* this.#pageOfExporter(signal);
    if (known.page !== undefined && this.#state.watch === 'read') return yield* this.#ownPage(known.up, signal);
    const page = await this.#look();
    const earlier = this.#troubles === undefined ? (this.#plan.remembered?.troubles ?? []) : [];
    this.#troubles = troublesIn(page);
    // That saves them. The next agent must end these series, even if this is the last page.
    if (this.#troubles.length > 0) this.#ports.changed();
    yield this.#upLine() + page + endsOf(earlier, this.#troubles);
  }

  #upLine(): string {
    const { up } = this.#plan.known;
    const { health } = this.#state;
    return health === 'excused' ? '' : `# TYPE ${up} gauge\n${up} ${Number(health === 'up')}\n`;
  }

  async #look(): Promise<string> {
    const { found } = this.#plan;
    if (found === null) {
      this.#report('it has stopped');
      return this.#dead();
    }
    if (this.#state.watch === 'read') return (await this.#read(found)) ?? this.#dead();
    // A login may find a server full that a probe does not.
    return (this.#failure?.kind === 'full' ? await this.#read(found) : null) ?? this.#probe(found);
  }

  async *#fetch(signal: AbortSignal): AsyncIterable<string> {
    const { found } = this.#plan;
    if (found === null) throw new Error('it does not listen');
    if (found.obstacle !== undefined) throw new Refusal(found.obstacle, found.remedy);
    yield* this.#access.open(found, signal).fetchPage();
  }

  async *#ownPage(up: string, signal: AbortSignal): AsyncIterable<string> {
    let pieces = 0;
    try {
      for await (const piece of this.#fetch(signal)) {
        if (pieces++ === 0) this.#send({ type: 'read' });
        yield pieces === 1 ? this.#upLine() + piece : piece;
      }
    } catch (error) {
      this.#readFailed(error);
      this.#dead();
      // 0.4.0 has told this outage by the job's `up`. Another series would tell it again.
      if (this.#plan.remembered?.health === undefined) throw error;
      throw new ServiceDown(this.#plan.name, error, this.#state.health === 'excused' ? [] : [up]);
    }
  }

  async *#pageOfExporter(signal: AbortSignal): AsyncIterable<string> {
    try {
      const trouble = yield* this.#exporter.read(this.#fetch(signal), () => this.#plan);
      if (trouble === '') this.#send({ type: 'read' });
      else this.#dead(trouble);
    } catch (error) {
      this.#readFailed(error);
      this.#dead(error instanceof ServiceDown ? 'Neither the exporter nor its server answers.' : '');
      if (error instanceof ServiceDown && this.#state.health === 'excused') error.zeros = [];
      throw error;
    }
  }
}
