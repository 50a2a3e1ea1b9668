// Tells from successive answers to INFO why Redis refuses its clients. The agent never tries a write.
import { cached } from '../../base/cached.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { ErrorSpell } from './error-spell.ts';
import type { Page } from './page.ts';
import type { RedisFields } from './redis-info.ts';

export const REFUSING_CLIENTS = 'redis_refusing_clients';
export const AT_MAXCLIENTS = 'it has reached maxclients';
export const BUSY = 'a script keeps it busy';

/** The answers to further commands. The reader sends these only after a sign of trouble. */
export interface RedisProbes {
  /** The answer to PING was MISCONF. */
  readonly isMisconfigured: boolean;
  /** The answer to CLIENT LIST, or ''. */
  readonly clients: string;
}

const { loadingMs, clientsListedMax, memory } = limits.services.redis;
/** These commands wait by design. Any other that is blocked waits for the end of a pause. */
const BLOCKING = /^(?:b[lrz]|xread|wait|shutdown|failover|psync|sync|exec|cluster|NULL$)|\./;

const numberIn = (fields: RedisFields, name: string): number => Number(fields.get(name));
const isPrimary = (fields: RedisFields): boolean => fields.get('role') === 'master';

export const failsToSave = (fields: RedisFields): boolean =>
  fields.get('rdb_last_bgsave_status') === 'err' || fields.get('aof_last_write_status') === 'err';

function hasPausedClient(list: string): boolean {
  const blocked = list.matchAll(/ flags=\w*b\w* .* cmd=(\S+)/g);
  return Array.from(blocked).some(([, command = '']) => !BLOCKING.test(command));
}

function mayEvict(fields: RedisFields): boolean {
  const policy = fields.get('maxmemory_policy') ?? '';
  if (!policy.startsWith('volatile-')) return policy !== 'noeviction';
  return [...fields].some(([name, text]) => /^db\d+$/.test(name) && /\bexpires=[1-9]/.test(text));
}

/** Remembers what one server has answered, also when it restarts. */
export class RedisRefusals {
  readonly #spells = new Map<string, ErrorSpell>();
  #before: RedisFields = new Map();
  #restarts = 0;
  #isOutOfMemory = false;
  #pausedAt: Millis = Number.NEGATIVE_INFINITY;

  /** Most versions do not tell a pause from clients in BLPOP in INFO. The list of clients does, but it costs more. */
  mayBePaused(fields: RedisFields): boolean {
    const hasBlocked = numberIn(fields, 'blocked_clients') > 0;
    const isSmall = numberIn(fields, 'connected_clients') <= clientsListedMax;
    return isPrimary(fields) && !fields.has('paused_actions') && hasBlocked && isSmall && !this.#hasWritten(fields);
  }

  /** Each series has only the first cause, so that one outage has one alert. */
  addTo(page: Page, fields: RedisFields, probes: RedisProbes, now: Millis): void {
    const [ofClients] = this.#ofClients(fields, now).filter((cause) => cause !== false);
    const [ofWrites] = this.#ofWrites(fields, probes, now).filter((cause) => cause !== false);
    if (ofClients !== undefined) page.add(REFUSING_CLIENTS, 1, { cause: ofClients });
    if (ofWrites !== undefined) page.add('redis_refusing_writes', 1, { cause: ofWrites });
    if (this.#before.has('run_id') && this.#before.get('run_id') !== fields.get('run_id')) this.#restarts++;
    page.add('redis_restarts_total', this.#restarts);
    this.#before = fields;
  }

  #hasWritten(fields: RedisFields): boolean {
    return fields.get('rdb_changes_since_last_save') !== this.#before.get('rdb_changes_since_last_save');
  }

  /** INFO leaves out an error that has never occurred. */
  #spell(fields: RedisFields, name: string, now: Millis): ErrorSpell {
    const count = Number(/\d+/.exec(fields.get(name) ?? '0')?.[0]);
    return cached(this.#spells, name, () => new ErrorSpell()).note(count, now);
  }

  #ofClients(fields: RedisFields, now: Millis): (string | false)[] {
    const kinds = ['connected_clients', 'connected_slaves', 'cluster_connections'];
    const connections = kinds.reduce((sum, name) => sum + (numberIn(fields, name) || 0), 0);
    const rejects = this.#spell(fields, 'rejected_connections', now).goesOn;
    const isStale = this.#spell(fields, 'errorstat_MASTERDOWN', now).goesOn;
    // A replica also loads each full copy. redis-replication-broken tells if that takes long.
    const isLoading = isPrimary(fields) && fields.get('loading') === '1';
    return [
      isLoading && 1000 * numberIn(fields, 'uptime_in_seconds') >= loadingMs && 'it is still loading its data',
      (connections >= (numberIn(fields, 'maxclients') || Number.NaN) || rejects) && AT_MAXCLIENTS,
      isStale && fields.get('master_link_status') === 'down' && 'it has lost its primary, and serves no old data',
    ];
  }

  #ofWrites(fields: RedisFields, probes: RedisProbes, now: Millis): (string | false)[] {
    const lacksReplicas = this.#spell(fields, 'errorstat_NOREPLICAS', now).goesOn;
    const getsWrites = this.#spell(fields, 'errorstat_READONLY', now).goesOn;
    const isMisconfigured = this.#spell(fields, 'errorstat_MISCONF', now).goesOn && failsToSave(fields);
    const isFull = this.#isFull(fields, this.#spell(fields, 'errorstat_OOM', now));
    const isPaused = this.#isPaused(fields, probes, now);
    if (!isPrimary(fields)) return [getsWrites && 'it is a replica, but clients write to it'];
    return [
      (probes.isMisconfigured || isMisconfigured) && 'it cannot save its data',
      isFull && 'it has reached maxmemory',
      (fields.get('min_slaves_good_slaves') === '0' || lacksReplicas) && 'it has too few replicas',
      isPaused && 'its clients are paused',
    ];
  }

  /** The buffers of clients come and go, so a server that refuses writes often shows a little less than its limit. */
  #isFull(fields: RedisFields, errors: ErrorSpell): boolean {
    const most = numberIn(fields, 'maxmemory');
    const free = most - numberIn(fields, 'used_memory') + (numberIn(fields, 'mem_not_counted_for_evict') || 0);
    const isAtLimit = free <= Math.min(memory.fullShare * most, memory.fullBytes);
    const isNear = free <= Math.max(memory.nearShare * most, memory.nearBytes);
    const hasRefused = errors.hasRisen || this.#isOutOfMemory;
    this.#isOutOfMemory = most > 0 && (isAtLimit || (hasRefused && isNear)) && !mayEvict(fields);
    return this.#isOutOfMemory || (most > 0 && errors.goesOn);
  }

  /** Clients give up and return, so a pause counts until a write succeeds, or none has waited for some time. */
  #isPaused(fields: RedisFields, { clients }: RedisProbes, now: Millis): boolean {
    if (this.#hasWritten(fields) || !isPrimary(fields)) this.#pausedAt = Number.NEGATIVE_INFINITY;
    if (hasPausedClient(clients)) this.#pausedAt = now;
    const isTold = (fields.get('paused_actions') ?? 'none') !== 'none';
    const failsOver = (fields.get('master_failover_state') ?? 'no-failover') !== 'no-failover';
    return isTold || failsOver || now - this.#pausedAt <= limits.services.errors.pauseMs;
  }
}
