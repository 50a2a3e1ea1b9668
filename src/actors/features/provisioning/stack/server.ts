// Runs a whole server in the place of a stack's Prometheus.
//
//   browsers ── HTTPS, login ──▶ dashboard ──┐
//   Grafana ── prometheus-port.ts ───────────┼─▶ broker, on loopback
//   targets ◀── agent ───────────────────────┤
//   files ◀── follow.ts ─────────────────────┘
//
// The log never has a token, because many stacks send their logs to a place that everybody reads.
import { join } from 'node:path';
import { firstValueFrom, Subject } from 'rxjs';
import { describeError } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import { DAY_MS } from '../../../../core/base/text/units.ts';
import { repeat } from '../../../../streams/time/repeat.ts';
import { sleep } from '../../../../streams/time/sleep.ts';
import { idIn } from '../../../cluster/access/tokens.ts';
import type { ConfigFile } from '../../../agent/watch/scrape/config-ports.ts';
import type { AskBrokers } from '../../../base/api/table/json.ts';
import { type ChildSpec, type Supervisor, refusal } from '../../../base/processes/supervisor.ts';
import { alertParts } from './follow-alerts.ts';
import { dashboardsPart } from './follow-dashboards.ts';
import { follow, openApplied, type StackPorts } from './follow.ts';

interface ServerPorts extends StackPorts {
  readonly data: string;
  /** That of the dashboard. */
  readonly url: string;
  /** The name of this service in the stack. */
  readonly service: string;
  readonly config: ConfigFile;
  readonly acceptsWrites: boolean;
  readonly children: Readonly<Record<'broker' | 'agent' | 'dashboard', ChildSpec>>;
  /** Gives the name of a signal. */
  readonly stopped: Promise<string>;
  supervise(specs: readonly ChildSpec[]): Supervisor;
  renewCertificates(): Promise<void>;
  findBroker(): Promise<AskBrokers>;
  createToken(ask: AskBrokers, role: 'agent' | 'viewer', name: string): Promise<string>;
  openPort(access: { viewerToken: string; agentToken: string | null; isLoaded(): boolean }): Promise<void>;
}

const RETRY_MS = 200;
const QUIET_MS = 30_000;

/** Keeps a token in a file, and makes another if that one was revoked. */
async function tokenFor(
  { data, files, createToken }: ServerPorts,
  ask: AskBrokers,
  role: 'agent' | 'viewer',
): Promise<string> {
  const file = join(data, `${role}.token`);
  const kept = files.load(file) ?? '';
  const { tokens } = await ask('GET /api/v1/tokens');
  if (tokens.some(({ id }) => id === idIn(kept))) return kept;
  const token = await createToken(ask, role, role === 'agent' ? "the server's own agent" : "Prometheus's port");
  files.save(file, token);
  return token;
}

/** Waits until the broker can make changes. After a crash, it first reads its log. */
async function reachBroker(ports: ServerPorts) {
  const { clock, warn } = ports;
  for (const since = clock.monotonic(); ; await sleep(clock, RETRY_MS))
    try {
      const ask = await ports.findBroker();
      await ask('GET /api/v1/cluster/config');
      return { ask, agent: await tokenFor(ports, ask, 'agent'), viewer: await tokenFor(ports, ask, 'viewer') };
    } catch (error) {
      if (clock.monotonic() - since > QUIET_MS) warn(`waiting for the broker: ${describeError(error)}`);
    }
}

/** Returns the exit code, when all children have stopped. */
export async function runServer(ports: ServerPorts): Promise<number> {
  const { clock, say, warn, children, url } = ports;
  repeat(clock, DAY_MS, () => void ports.renewCertificates().catch((error: unknown) => warn(describeError(error))));
  const endings = new Subject<{ reason: string; code: number }>();
  const ended = firstValueFrom(endings);
  const end = endings.next.bind(endings);
  void ports.stopped.then((signal) => end({ reason: `stopping: ${signal}`, code: 0 }));
  const supervisors: Supervisor[] = [];
  let isStopping = false;

  function start(...specs: ChildSpec[]): Supervisor {
    const supervisor = ports.supervise(specs);
    supervisor.messages.subscribe(warn);
    void refusal(supervisor).then(end);
    supervisors.push(supervisor);
    return supervisor;
  }

  async function serve(): Promise<void> {
    start(children.broker);
    const { ask, ...tokens } = await reachBroker(ports);
    if (isStopping) return;
    const others = start(children.agent, children.dashboard);
    let alerts = { isLoaded: () => true };
    await ports.openPort({
      viewerToken: tokens.viewer,
      agentToken: ports.acceptsWrites ? tokens.agent : null,
      isLoaded: () => alerts.isLoaded(),
    });
    while (!others.allReady) await sleep(clock, limits.scrape.settleMs);
    const stack = { ...ports, ask, applied: openApplied(ports, join(ports.data, 'applied.json')) };
    alerts = follow(ports, alertParts(stack, ports.config, url));
    follow(ports, [dashboardsPart(stack)]);
    const command = `docker compose exec ${ports.service} vedette tokens create --role admin`;
    say(`vedette is ready at ${url}/. To log in, make a token: ${command}`);
  }

  serve().catch((error: unknown) => end({ reason: describeError(error), code: 1 }));
  const { reason, code } = await ended;
  isStopping = true;
  (code === 0 ? say : warn)(reason);
  // The agent hands its last samples to the broker, so that one stops last.
  for (const supervisor of supervisors.toReversed()) await new Promise<void>((done) => supervisor.stop(done));
  return code;
}
