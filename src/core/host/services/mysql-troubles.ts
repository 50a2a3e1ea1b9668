// Tells from one reading after another whether MySQL or MariaDB restarts, refuses clients, or lets them wait. mysqld_exporter lacks these series.
//
// Invariant: each trouble has at most one series, so it is one alert.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { ErrorSpell } from './error-spell.ts';
import type { Row } from './mysql-packets.ts';
import type { Figures } from './mysql-page.ts';
import type { Page } from './page.ts';

export interface Reading {
  readonly status: Figures;
  readonly variables: Figures;
  /** The clients, grouped by `user` and `state`, with their `count` and the `seconds` of the oldest statement. */
  readonly sessions: readonly Row[];
  /** The `count` of the transactions that wait for a row, the `seconds` of the longest wait, and those of the `oldest` one that has a lock. */
  readonly rowWaits: readonly Row[];
  /** The `most` connections of each `user` that has a limit of its own. */
  readonly accounts: readonly Row[];
  /** On the file system of its data; NaN if that is not known. */
  readonly freeBytes: number;
  /** True if a query of the agent has failed for that reason. */
  readonly isOutOfFiles: boolean;
  /** What has worked before. It outlasts the agent. */
  readonly worked: Set<string>;
  /** Monotonic. */
  readonly at: Millis;
}

export const REFUSING = 'mysql_refusing_connections';
export const AT_MAX_CONNECTIONS = 'it has reached max_connections';
export const NO_THREAD = 'it cannot start more threads';
export const NO_FILE = 'it cannot open more files';
const WRITES = 'writes';
/** The counters do not tell a limit from a locked account. */
const LOGINS_FAIL = 'logins fail';
const FOR_ROW = 'they wait for a locked row';
const FOR_BACKUP = 'they wait for the global lock of a backup';
/** MySQL also counts the temporary tables of the agent's own queries, so only MariaDB can show that nothing is written. */
const WRITTEN_ROWS = ['handler_write', 'handler_update', 'handler_delete'];

/** The first has the most reach. A wait in GET_LOCK() is missing, because programs elect their leader with it. */
const WAITS: readonly (readonly [state: RegExp, cause: string])[] = [
  [/^Waiting for (?:disk space|someone to free space)/i, 'they wait for space on the disk'],
  [/^Waiting for semi-sync ACK/i, 'they wait for a semi-synchronous replica'],
  [/^Waiting for (?:global read|backup|commit) lock/i, FOR_BACKUP],
  [/^Waiting for (?:table flush|table level lock|.*metadata lock)/i, 'they wait for a locked table'],
];

const { waitLeastMs, waitBeforeMs, waitPauseMs, waitReturns, diskFullBytes } = limits.services.mysql;

const figure = (figures: Figures, name: string): number => figures.get(name) ?? Number.NaN;
const numberIn = (row: Row, column: string): number => Number(row[column] ?? 0);

interface Wait {
  readonly cause: string;
  readonly since: Millis;
  /** The rows that the server had written when the wait was first seen. */
  readonly writes: number;
  /** The end of its last pause; undefined during one. */
  steadySince: Millis | undefined;
  seenAt: Millis;
  /** The number of times that it has come back after a pause. */
  returns: number;
}

interface Share {
  readonly share: number;
  readonly most: number;
}

/** Returns the share of its limit that each account uses. The list of sessions has no accounts, so those with one name count together. */
function sharesOfAccounts({ sessions, accounts, variables }: Reading): Map<string, Share> {
  const own = new Map(accounts.map((row) => [row['user'], numberIn(row, 'most')]));
  const counts = new Map<string, number>();
  for (const row of sessions)
    counts.set(row['user'] ?? '', (counts.get(row['user'] ?? '') ?? 0) + numberIn(row, 'count'));
  const shares = new Map<string, Share>();
  for (const [user, count] of counts) {
    const most = own.get(user) ?? (user === 'root' ? 0 : figure(variables, 'max_user_connections'));
    if (most > 0) shares.set(user, { share: count / most, most });
  }
  return shares;
}

export class MysqlTroubles {
  readonly #spells = [AT_MAX_CONNECTIONS, NO_FILE, NO_THREAD, LOGINS_FAIL].map((cause) => ({
    cause,
    spell: new ErrorSpell(),
  }));
  readonly #failedLogins = new ErrorSpell();
  #startedAt: Millis | undefined;
  #restarts = 0;
  #refusedUser: string | undefined;
  #writes = Number.NaN;
  #wait: Wait | undefined;

  add(page: Page, reading: Reading): void {
    const startedAt = reading.at - 1_000 * figure(reading.status, 'uptime');
    // Uptime has whole seconds, and a reading takes a moment.
    if (startedAt - (this.#startedAt ?? startedAt) > 3_000) this.#restarts++;
    this.#startedAt = startedAt;
    page.add('mysql_restarts_total', this.#restarts);

    const shares = sharesOfAccounts(reading);
    // An account for one client, such as that of a backup, is at its limit whenever it works.
    const [fullest] = [...shares].filter(([, { most }]) => most > 1).sort((a, b) => b[1].share - a[1].share);
    if (fullest !== undefined)
      page.add('mysql_account_connections_ratio', fullest[1].share, {
        limit: `the limit of the account ${fullest[0]}`,
      });
    const refusal = this.#refusal(reading, shares);
    if (refusal !== undefined) page.add(REFUSING, 1, { cause: refusal });
    const obstacle = this.#obstacleToWrites(reading);
    if (obstacle !== undefined) page.add('mysql_refusing_writes', 1, { cause: obstacle });
    this.#forgetEndedWaits(reading);
    this.#addWaits(page, reading);
  }

  /** A busy row passes from one short transaction to the next. If none is as old as the wait, those who waited then have got their turn. */
  #forgetEndedWaits({ rowWaits: [row], at }: Reading): void {
    if (this.#wait?.cause !== FOR_ROW || row === undefined || numberIn(row, 'count') === 0) return;
    // Both ages have whole seconds.
    if (1_000 * Number(row['oldest']) + 3_000 < at - this.#wait.since) this.#wait = undefined;
  }

  #refusal({ status, variables, isOutOfFiles, at }: Reading, shares: ReadonlyMap<string, Share>): string | undefined {
    const count = (name: string) => figure(status, name);
    // Only MariaDB counts wrong passwords and checks of its port apart.
    const refused = count('aborted_connects') - count('aborted_connects_preauth') - count('access_denied_errors');
    // A pool may be as large as its account's limit, so only a failed login shows that somebody suffers.
    const hasFailed = this.#failedLogins.note(
      Number.isNaN(refused) ? count('aborted_connects') - (count('locked_connects') || 0) : refused,
      at,
    ).hasRisen;
    const atLimit = [...shares].flatMap(([user, { share }]) => (share >= 1 ? user : []));
    if (!atLimit.includes(this.#refusedUser ?? '')) this.#refusedUser = hasFailed ? atLimit[0] : undefined;
    const counts: Readonly<Record<string, number>> = {
      [AT_MAX_CONNECTIONS]: count('connection_errors_max_connections'),
      [NO_FILE]: count('connection_errors_accept'),
      [NO_THREAD]: count('connection_errors_internal'),
      [LOGINS_FAIL]: Number.isNaN(refused) ? count('locked_connects') : refused,
    };
    for (const { cause, spell } of this.#spells) spell.note(counts[cause] ?? Number.NaN, at);
    // The rule waits for a second reading, so the first errors count already.
    const lasting = this.#spells.find(({ spell }) => spell.hasRisen || spell.goesOn)?.cause;
    if (count('threads_connected') >= figure(variables, 'max_connections')) return AT_MAX_CONNECTIONS;
    if (isOutOfFiles) return NO_FILE;
    if (lasting !== undefined && lasting !== LOGINS_FAIL) return lasting;
    return this.#refusedUser === undefined
      ? lasting
      : `${LOGINS_FAIL}, and the account ${this.#refusedUser} has reached its limit`;
  }

  /** `read_only` has a rule of its own, which also works with the exporter. */
  #obstacleToWrites({ variables, freeBytes, worked }: Reading): string | undefined {
    const flag = ['innodb_read_only', 'transaction_read_only', 'tx_read_only'].find(
      (name) => variables.get(name) === 1,
    );
    if (flag === undefined && variables.get('read_only') === 0) worked.add(WRITES);
    if (freeBytes < diskFullBytes) return 'its disk is full';
    return flag !== undefined && worked.has(WRITES) ? `${flag} is on` : undefined;
  }

  /** Clients give up and ask again, so this measures for how long some query has been waiting, and not one query. */
  #addWaits(page: Page, { status, sessions, rowWaits, at }: Reading): void {
    const waits = [
      ...WAITS.flatMap(([state, cause]) =>
        sessions.flatMap((row) => (state.test(row['state'] ?? '') ? { row, cause } : [])),
      ),
      ...rowWaits.flatMap((row) => (numberIn(row, 'count') > 0 ? { row, cause: FOR_ROW } : [])),
    ].map(({ row, cause }) => ({ cause, count: numberIn(row, 'count'), ms: 1_000 * numberIn(row, 'seconds') }));
    page.add(
      'mysql_waiting_queries',
      waits.reduce((sum, { count }) => sum + count, 0),
    );
    const writes = WRITTEN_ROWS.reduce((sum, name) => sum + figure(status, name), 0);
    const isStill = writes === this.#writes;
    this.#writes = writes;
    // Short waits are ordinary work, unless nothing is written at all.
    const long = waits.find(({ ms, cause }) => ms >= waitLeastMs || isStill || cause === FOR_BACKUP);
    const isPause = waits.length === 0 || at - (this.#wait?.seenAt ?? at) > waitPauseMs;
    if (at - (this.#wait?.seenAt ?? at) > waitReturns.withinMs) this.#wait = undefined;
    if (long !== undefined) this.#noteWait(long.cause, long.ms, at);
    else if (isPause && this.#wait !== undefined) this.#wait.steadySince = undefined;
    if (this.#wait === undefined) return;
    const { cause, since, steadySince, seenAt, returns } = this.#wait;
    const from = returns >= waitReturns.times ? since : steadySince;
    if (from !== undefined) page.add('mysql_lock_wait_seconds', Math.round((seenAt - from) / 1_000), { cause });
  }

  #noteWait(cause: string, ms: Millis, at: Millis): void {
    // A statement may have worked for most of its time.
    const since = at - Math.min(ms, waitBeforeMs);
    if (this.#wait?.steadySince === undefined && this.#wait?.cause !== cause) this.#wait = undefined;
    const wait = (this.#wait ??= { cause, since, steadySince: since, seenAt: at, returns: 0, writes: this.#writes });
    // If nothing has been written since it began, the lock was never released.
    if (wait.steadySince === undefined) wait.returns += wait.writes === this.#writes ? waitReturns.times : 1;
    wait.steadySince ??= since;
    wait.seenAt = at;
  }
}
