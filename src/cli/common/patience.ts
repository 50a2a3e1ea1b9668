// How commands wait. Slow is not broken: a command gives brokers `limits.commands.answerMs`, and says that it waits.
import { type BrokerPool, createBrokerPool } from '../../actors/dashboard/brokers/broker-pool.ts';
import type { Credentials } from '../../actors/transports/credentials.ts';
import { createMonitorClients, patientOptions } from '../../actors/transports/grpc/grpc-client.ts';
import { limits } from '../../core/base/limits.ts';
import { ageText } from '../../core/base/text/units.ts';
import { createRandom } from '../../streams/random.ts';
import { createRealClock } from '../../streams/time/real-clock.ts';
import { isLogging, say } from './process/log.ts';
import { hint, randomName } from './process/process.ts';

const { answerMs, sayAfterMs, sayAgainMs } = limits.commands;

let tell = (text: string): void => (isLogging() ? say : hint)(text);
let toldAt = Number.NEGATIVE_INFINITY;

/** For a command that redraws its screen, which a line on stderr would shift. */
export function showWaitsWith(show: (text: string) => void): void {
  tell = show;
}

/** Says on stderr that the command waits, while the answer is late. Requests that wait together share their lines. */
export function patiently<T>(answer: Promise<T>): Promise<T> {
  const began = performance.now();
  const timer = setInterval(() => {
    const now = performance.now();
    if (now - toldAt < sayAgainMs) return;
    toldAt = now;
    tell(`waiting for the brokers to answer (${ageText(now - began)}) …`);
  }, sayAfterMs);
  return answer.finally(() => clearInterval(timer));
}

export const patientClients = (credentials: Credentials) => createMonitorClients(credentials, patientOptions);

/** A pool like that of a dashboard, whose calls wait as commands do. */
export function patientPool(seeds: readonly string[], credentials: Credentials): Pick<BrokerPool, 'call' | 'stop'> {
  const clients = patientClients(credentials);
  const random = createRandom(randomName());
  const pool = createBrokerPool({ seeds, clients: clients.get, clock: createRealClock(), random });
  return {
    call: (ask, ...options) =>
      patiently(pool.call((client, usualMs, signal) => ask(client, Math.max(usualMs, answerMs), signal), ...options)),
    stop() {
      pool.stop();
      clients.close();
    },
  };
}
