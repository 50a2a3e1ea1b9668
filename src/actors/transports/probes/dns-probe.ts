// One run of a DNS check. It is up if the answer has a record, one of them has the expected text, and none the forbidden one.
import type { Resolver } from 'node:dns/promises';
import { canonicalHost } from '../../../core/features/checks/addresses.ts';
import { textProblem } from '../../../core/features/checks/expect.ts';
import type { ProbeInput } from '../../../core/features/checks/probe.ts';
import type { Target } from '../../../core/features/checks/target.ts';
import { toUrl } from '../../../core/base/net/url.ts';
import { findAddresses, type Network } from './connect.ts';
import { codeOf, Down } from './reasons.ts';
import type { Run } from './run.ts';

type DnsTarget = Extract<Target, { protocol: 'dns' }>;

/** Returns each record as `dig +short` prints it, without quotes and final dots. */
async function recordsOf(resolver: Resolver, { name, type }: DnsTarget): Promise<string[]> {
  if (type === 'MX') return (await resolver.resolveMx(name)).map(({ priority, exchange }) => `${priority} ${exchange}`);
  if (type === 'TXT') return (await resolver.resolveTxt(name)).map((pieces) => pieces.join(''));
  if (type === 'SRV')
    return (await resolver.resolveSrv(name)).map((srv) => `${srv.priority} ${srv.weight} ${srv.port} ${srv.name}`);
  if (type !== 'SOA') return (await resolver.resolve(name, type)) as string[];
  const { nsname, hostmaster, serial, refresh, retry, expire, minttl } = await resolver.resolveSoa(name);
  return [[nsname, hostmaster, serial, refresh, retry, expire, minttl].join(' ')];
}

async function ask(run: Run, network: Network, target: DnsTarget): Promise<string[]> {
  const { server } = target;
  const servers =
    server === null
      ? undefined
      : (await findAddresses(run, network, server.host)).map(
          (address) => `${address.includes(':') ? `[${address}]` : address}:${server.port}`,
        );
  const records = await recordsOf(network.names.resolver(run.signal, servers), target).catch((error: unknown) =>
    codeOf(error) === 'ENODATA' ? [] : Promise.reject(error),
  );
  if (records.length === 0) throw new Down(`no ${target.type} record`);
  return records;
}

/** Names ignore case and a final dot. An address must match in full, or 10.0.0.1 would be found in 10.0.0.12. */
function hasText(record: string, text: string, type: DnsTarget['type']): boolean {
  if (type === 'TXT') return record.includes(text);
  const address = /^\d+(?:\.\d+){3}$|:.*:.*[^:]$/.test(text) ? canonicalHost(text) : null;
  return address === null ? `${record}.`.toLowerCase().includes(text.toLowerCase()) : canonicalHost(record) === address;
}

export async function probeDns(run: Run, network: Network, target: DnsTarget, input: ProbeInput): Promise<void> {
  run.enter('dns');
  // A bare name asks what a program on the agent's host would get.
  const isBare = target.server === null && toUrl(input.url).search === '';
  const records = await (isBare ? network.names.addressesOf(target.name, run.signal) : ask(run, network, target));
  const problem = textProblem(input.expect, (text) => records.some((record) => hasText(record, text, target.type)));
  if (problem !== '') throw new Down(problem);
}
