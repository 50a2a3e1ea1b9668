// Ends the run of a `tcp://` check, whose port has accepted the connection.
//
// MySQL and MariaDB block a host that hangs up on their greeting 100 times in a row (max_connect_errors). A denied login does not count. So a
// run listens for that greeting, and answers it. It sends nothing to any other server.
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { limits } from '../../../core/base/limits.ts';
import { ServerError } from '../../../core/host/services/mysql-packets.ts';
import { MysqlClient } from '../../agent/watch/services/readers/mysql-client.ts';
import { Down } from './reasons.ts';
import type { Run } from './run.ts';

/** Where MySQL has greeted before, a run also waits for a late greeting. */
const mysqlPorts = new Set([3306]);
const LOGIN = { user: 'vedette-check', password: '', isUnixSocket: false };
/** After the head of a packet: version 10 of the protocol and that of the server, or an error with its text. */
const GREETING = /^\n\d+\.|^\xff..[ -~]{8}/s;
/** A healthy server says this to each host without an account. A check of a port needs none. */
const NO_ACCOUNT = 1130;
const REFUSALS: Readonly<Record<number, string>> = {
  1040: ': too many connections',
  1129: ": it has blocked the agent's host; run FLUSH HOSTS",
  1135: ': it cannot start more threads',
};

export async function probeTcp(run: Run, socket: Socket, port: number): Promise<void> {
  const { connect = 0 } = run.finish().phases;
  run.missing = () => '';
  const timer = mysqlPorts.has(port) ? undefined : setTimeout(run.endWithin, limits.checks.greetingMs + connect, 0);
  await once(socket, 'readable', { signal: run.signal }).catch(() => {});
  clearTimeout(timer);
  const first = socket.read() as Buffer | null;
  if (first === null || !GREETING.test(first.toString('latin1', 4)) || first.readUInt16LE(2) !== 0) return;
  mysqlPorts.add(port);
  socket.unshift(first);
  const client = new MysqlClient(socket);
  try {
    await client.logIn(LOGIN);
    client.quit();
  } catch (error) {
    if (error instanceof ServerError && client.version === '' && error.number !== NO_ACCOUNT)
      throw new Down(`MySQL refuses with error ${error.number}${REFUSALS[error.number] ?? ''}`);
  }
}
