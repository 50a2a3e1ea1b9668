// The flags that send the rows of the brokers on to another system.
import { resolve } from 'node:path';
import type { RemoteWriteTarget } from '../../../actors/features/remote-write/remote-writers.ts';
import { openRemoteWriteTarget } from '../../../actors/transports/remote-write-target.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import type { WriteFilter } from '../../../core/data/protocols/encode-write-request.ts';
import { type Finding, findingText } from '../../../core/host/scrape-targets/config-fields.ts';
import type { Flags, Values } from '../../common/flags.ts';
import { httpOptionsOf, remoteWriteHttpFlags } from '../../common/http-flags.ts';
import { readTextFile } from '../../common/files/read-file.ts';

const FILTER = 'remote-write-filter';

export const remoteWriteFlags: Flags = {
  'remote-write': {
    value: 'URL',
    help: "also send all rows to another system by Prometheus's remote write, such as http://victoria:8428/api/v1/write",
  },
  [FILTER]: {
    value: 'FILE',
    help: 'send only what the write_relabel_configs in this file keep; it may be a prometheus.yml',
  },
  ...remoteWriteHttpFlags,
};

/** The code is loaded on demand, because most brokers have no filter. */
async function readFilter(path: string, url: string): Promise<WriteFilter> {
  const { md5, parseText } = await import('../../../actors/agent/watch/scrape/load-config.ts');
  const { readWriteFilter } = await import('../../../core/host/scrape-targets/write-filter.ts');
  const findings: Finding[] = [];
  const document = parseText([path, readTextFile(path, FILTER)], findings);
  const filter =
    document && readWriteFilter(path, document, url, { version: 3, environment: process.env, md5, findings });
  // Even a note, such as that of a second document, may mean that rules are missing.
  if (filter !== null && findings.length === 0) return filter;
  throw invalidArgument(FILTER, `--${FILTER}: ${findings.slice(0, 10).map(findingText).join('\n')}`);
}

/** Returns the ports for a broker. @throws VedetteError INVALID_ARGUMENT */
export async function remoteWriteOf(values: Values): Promise<{ readonly remoteWrite?: RemoteWriteTarget }> {
  const options = httpOptionsOf(values, 'remote-write');
  const url = values.optional('remote-write');
  const path = values.optional(FILTER);
  if (url === undefined) {
    if (path === undefined) return {};
    throw invalidArgument(FILTER, `--${FILTER} has no effect without --remote-write`);
  }
  const target = openRemoteWriteTarget(url, options);
  return { remoteWrite: path === undefined ? target : { ...target, filter: await readFilter(path, url) } };
}

/** Checks the flags, and passes them to the brokers of `vedette up`. The URL may have a password, so it goes into the environment. */
export async function passRemoteWrite(values: Values): Promise<void> {
  await remoteWriteOf(values);
  const url = values.optional('remote-write');
  const path = values.optional(FILTER);
  if (url !== undefined) process.env['VEDETTE_REMOTE_WRITE'] = url;
  if (path !== undefined) process.env['VEDETTE_REMOTE_WRITE_FILTER'] = resolve(path);
}
