// The dashboard's copy of the cluster's tokens. It long-polls a broker, and the next one if that fails. The broker answers as soon as the
// tokens change, or after a second. So a revoked token stops working here at once, too. While no broker knows the latest tokens, the newest known
// ones stay valid.
//
// The short wait shows a broker that hangs, or a connection that is lost unnoticed. Neither matters if the only broker is on this host: no
// other one could revoke a token. That broker may wait much longer.
import { Subject } from 'rxjs';
import { limits } from '../../core/base/limits.ts';
import type { Clock } from '../../streams/time/clock.ts';
import { poll } from '../../streams/time/poll.ts';
import type { Json } from '../base/api/table/json.ts';
import { REFUSED_DASHBOARD, type Token, type Tokens } from '../cluster/access/tokens.ts';
import type { BrokerPool } from './brokers/broker-pool.ts';
import type { FetchJson } from './cluster-routes.ts';

export interface KnownTokensPorts {
  readonly pool: Pick<BrokerPool, 'brokers'>;
  readonly fetchJson: FetchJson;
  /** True if the dashboard reaches its brokers only over the loopback. */
  readonly isBrokerLocal?: boolean;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

const OK = 200;
const REFUSALS = new Set([401, 403]);

export function createKnownTokens(ports: KnownTokensPorts): Tokens & { stop(): void } {
  const { pool, fetchJson, isBrokerLocal = false, clock, warn } = ports;
  const changes = new Subject<void>();
  let latest: Json<'KnownTokens'> | null = null;
  let areRefused = false;
  let answers = 0;
  let turn = 0;

  const isLong = (): boolean => isBrokerLocal && pool.brokers.length === 1;

  async function ask(): Promise<boolean> {
    const brokers = pool.brokers.filter(({ httpAddress }) => httpAddress !== '');
    const broker = brokers[turn % brokers.length];
    if (broker === undefined) return false;
    const query = latest === null ? '' : `?version=${latest.version}${isLong() ? '&long=true' : ''}`;
    const waitMs = isLong() ? limits.access.longestPollMs : 0;
    const { status, body } = await fetchJson(broker.httpAddress, `/api/v1/tokens/known${query}`, undefined, waitMs);
    areRefused = REFUSALS.has(status);
    if (areRefused) warn(REFUSED_DASHBOARD);
    if (status !== OK) return false;
    const answer = body as Json<'KnownTokens'>;
    if (answer.version === '') return false;
    if (answer.isCurrent) answers++;
    // Over slow links no broker can confirm in time that it is current. A later entry is newer all the same.
    const isNewer = latest === null || (answer.index ?? 0) > (latest.index ?? Number.POSITIVE_INFINITY);
    if (!answer.isCurrent && !isNewer) return false;
    const isSame = answer.version === latest?.version;
    latest = isSame ? { ...answer, tokens: latest?.tokens ?? [] } : answer;
    if (!isSame) changes.next();
    return answer.isCurrent || !isSame;
  }

  const pauseMs = (isAnswered: boolean): number => (isAnswered ? 0 : limits.access.retryMs);
  const { stop } = poll(clock, { pauseMs, first: 'now' }, async () => {
    const isAnswered = await ask().catch(() => false);
    if (!isAnswered) turn++;
    return isAnswered;
  });
  const none: readonly Token[] = [];
  return {
    get areLoaded() {
      return latest !== null;
    },
    get areRefused() {
      return areRefused;
    },
    get answers() {
      return isLong() ? undefined : answers;
    },
    get all() {
      return latest?.tokens ?? none;
    },
    changes,
    stop,
  };
}
