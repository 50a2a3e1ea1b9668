// `vedette prometheus mend`: see mend-counters.ts.
import type { AdminClient } from '../../actors/transports/grpc/admin-client.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import { quotedAddress } from '../../core/base/net/secrets.ts';
import { countText, shortList } from '../../core/base/text/units.ts';
import { brokersFlag } from '../common/ask-cluster.ts';
import { adminClientOf, credentialFlags } from '../common/connect.ts';
import type { Command } from '../common/flags.ts';
import { printable } from '../common/print/printable.ts';
import { hint } from '../common/process/process.ts';
import { mendCounters, type Suspects } from './mend-counters.ts';
import { openImport, PROGRESS_MS, vedetteApi } from './systems.ts';
import { printAnswer } from '../common/print/output.ts';

export const mendCommand: Command = {
  name: 'prometheus mend',
  summary: 'remove false peaks from the traffic and CPU time of hosts without an agent',
  words: '',
  details: 'It needs the role of an admin, but no Prometheus. If it is stopped, run it again.',
  flags: { brokers: brokersFlag, ...credentialFlags, json: { help: 'print the result as JSON' } },
  async run(values) {
    const [, extra] = values.words;
    if (extra !== undefined)
      throw invalidArgument('words', `vedette prometheus mend takes only flags, not ${quotedAddress(extra)}`);
    const client = adminClientOf(values);
    const result = await mend(client).finally(() => client.close());
    const outcome =
      result.samples === 0
        ? 'They have no false peak.'
        : `Corrected ${result.samples.toLocaleString('en-US')} samples of ${printable(shortList(result.mended, 10))}.`;
    const text = `Checked the counters of ${countText(result.hosts, 'host')}. ${outcome}\n`;
    printAnswer(values, result, text);
    return 0;
  },
};

interface Result {
  readonly hosts: number;
  readonly mended: readonly string[];
  readonly samples: number;
}

export async function mend(client: AdminClient, suspects?: Suspects): Promise<Result> {
  const beganMs = Date.now();
  let toldMs = beganMs;
  function progress(atMs: number, oldestMs: number): void {
    if (Date.now() - toldMs < PROGRESS_MS) return;
    toldMs = Date.now();
    hint(`Checking derived counters: ${Math.min(99, Math.floor((100 * (beganMs - atMs)) / (beganMs - oldestMs)))} %`);
  }
  const all = await mendCounters({ vedette: vedetteApi(client), store: await openImport(client), progress }, suspects);
  return {
    hosts: all.size,
    mended: [...all.keys()].filter((instance) => all.get(instance) !== 0),
    samples: [...all.values()].reduce((sum, count) => sum + count, 0),
  };
}
