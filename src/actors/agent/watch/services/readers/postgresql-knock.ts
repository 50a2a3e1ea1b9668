// Asks PostgreSQL for a new connection, as pg_isready does. The agent's open one goes on working while the postmaster hangs, cannot start
// processes, or waits for the end of all sessions to shut down.
import type { Duplex } from 'node:stream';
import { type Access, Busy, isClosedUnread } from '../reader.ts';

const PROTOCOL_3 = 196_608;
const AUTHENTICATION_OK = 'R\0\0\0\x08\0\0\0\0';
const READY = 'Z\0\0\0\x05';
const TERMINATE = 'X\0\0\0\x04';
const ANSWER_LENGTH_MAX = 10_000;

/** Sends no password, and leaves in a way that the server does not log. Returns null if the server did not even read the request. */
async function answerTo(socket: Duplex, user: string, database: string): Promise<string | null> {
  const startup = Buffer.from(`${'\0'.repeat(8)}user\0${user}\0database\0${database}\0application_name\0vedette\0\0`);
  startup.writeUInt32BE(startup.length, 0);
  startup.writeUInt32BE(PROTOCOL_3, 4);
  socket.write(startup);
  let answer = '';
  try {
    for await (const piece of socket.setEncoding('latin1') as AsyncIterable<string>) {
      answer += piece;
      if (answer.length > ANSWER_LENGTH_MAX) break;
      if (socket.writableEnded || answer[0] !== 'R' || answer.length < AUTHENTICATION_OK.length) continue;
      if (!answer.startsWith(AUTHENTICATION_OK)) socket.end();
      else if (answer.includes(READY)) socket.end(TERMINATE);
    }
  } catch (error) {
    // A server that refuses may close the connection before it has read all. Its answer still counts.
    if (answer === '' && isClosedUnread(error)) return null;
  }
  return answer;
}

/**
 * @returns `rejected` if pg_hba.conf is the reason, and `refused` for the other ones, which say nothing about other clients.
 * @throws Busy if it is shutting down.
 */
export async function knock(
  access: Access,
  user: string,
  database: string,
): Promise<'answered' | 'refused' | 'rejected' | 'no process'> {
  const answer = await answerTo(await access.connect(), user, database);
  // A forwarded port also closes connections if its server is down.
  if (answer === null) return access.found.address.startsWith('/') ? 'no process' : 'answered';
  // The postmaster writes this error itself, as a bare text. Other messages have a length, which begins with a zero.
  if (/^E[^\0]/.test(answer)) return 'no process';
  if (answer.includes('\0C57P03\0')) throw new Busy('it is shutting down, and takes no new connections');
  if (answer.includes('\0RClientAuthentication\0')) return 'rejected';
  // A server that is full for a moment is asked again.
  return answer.includes('\0VFATAL\0') && !/\0RInit(?:Process|Postgres)\0/.test(answer) ? 'refused' : 'answered';
}
