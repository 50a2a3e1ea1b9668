// Says whom a chain of waits ends at.
import { limits } from '../limits.ts';
import { shownName } from '../own-hosts.ts';
import type { Fleet, Hop, Server } from './follow.ts';
import { OF_USER, type Program } from './host-waits.ts';
import { endpointText } from './series.ts';
import type { FoundWaits } from './waited.ts';

const TITLES: Readonly<Record<string, string>> = { postgresql: 'PostgreSQL', redis: 'Redis', nginx: 'nginx' };

/** The list of services has one name for MySQL and MariaDB, and one for Redis and Valkey. */
function titleOf({ service, program }: Server): string | undefined {
  if (/valkey/i.test(program.name)) return undefined;
  if (service?.name !== 'mysql') return TITLES[service?.name ?? ''];
  if (/maria/i.test(program.name)) return 'MariaDB';
  return /mysql/i.test(program.name) ? 'MySQL' : undefined;
}

/** A name stands in backticks, so it must have none itself. */
const programText = ({ name }: Program): string =>
  name === '' || name.startsWith(OF_USER) ? name : `\`${name.replaceAll('`', "'")}\``;

function serverText(server: Server, { hosts }: Fleet): string {
  const { host, address, port, program, service } = server;
  if (host === '') return endpointText(address, port);
  const name = titleOf(server) ?? programText(program);
  if (name === '') return `port ${port} of ${shownName(host)}`;
  const hasTwin = hosts.get(host)?.services?.some((other) => other.name === service?.name && other.port !== port);
  return `${name} on ${shownName(host)}${hasTwin === true ? `, port ${port}` : ''}`;
}

/** Null for an empty chain. */
export function describeChain(chain: readonly Hop[], fleet: Fleet): FoundWaits | null {
  const last = chain.at(-1);
  if (last === undefined) return null;
  const { from, to, isCutOff } = last;
  // A wait shows only when it has lasted this long.
  const sinceMs = last.sinceMs - limits.connections.waitLeastMs;
  const time = new Date(sinceMs).toISOString().slice(11, 19);
  const waiter = from === null ? 'the check' : `${programText(from.program)} on ${shownName(from.host)}`;
  const note = isCutOff ? ' Packets get lost on the way.' : '';
  return {
    waitsFor: chain.map(({ to: { host, program, service, address, port } }) => ({
      host,
      program: program.name || (service?.name ?? ''),
      address: endpointText(address, port),
    })),
    sinceMs,
    text: `Since ${time} UTC, ${waiter} waits for ${serverText(to, fleet)}.${note}`,
  };
}
