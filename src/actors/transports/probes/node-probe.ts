// Runs checks with the sockets of Node.js.
//
// Invariants:
//   1. One timer covers all phases. When a run ends, its signal closes every socket and cancels every query.
//   2. Runs share no connection, TLS session, cookie or DNS answer.
//   3. A reason has no part of a path, a header or a body (reasons.ts).
import { setMaxListeners } from 'node:events';
import { usableAddresses } from '../../../core/features/checks/addresses.ts';
import type { Phase, Probe, ProbeInput } from '../../../core/features/checks/probe.ts';
import { parseTarget } from '../../../core/features/checks/target.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { durationText } from '../../../core/base/text/units.ts';
import { whenAborted } from '../../../streams/run-work.ts';
import { trustOf } from '../outgoing/trust.ts';
import { type Network, openTcp, openTls, type TlsSettings } from './connect.ts';
import { probeDns } from './dns-probe.ts';
import { probeHttp } from './http-probe.ts';
import { probeMail } from './mail-probe.ts';
import { createNames, type NameSources, SYSTEM_NAMES } from './names.ts';
import { probePing } from './ping-probe.ts';
import { CannotRun, Down, reasonOf } from './reasons.ts';
import { Run } from './run.ts';
import { probeTcp } from './tcp-probe.ts';

const MISSING: Readonly<Record<Phase, string>> = {
  dns: 'no answer from DNS',
  connect: 'no connection',
  tls: 'no TLS handshake',
  wait: 'no answer',
  transfer: 'no complete answer',
};

async function perform(run: Run, network: Network, tls: TlsSettings, input: ProbeInput): Promise<void> {
  const target = parseTarget(input.url);
  if (target.protocol === 'dns') return probeDns(run, network, target, input);
  if (target.protocol === 'http' || target.protocol === 'https') return probeHttp(run, network, tls, input);
  if (target.protocol === 'ping') return probePing(run, network, target.host, input.timeoutMs);
  const socket = await openTcp(run, network, target);
  if (target.protocol === 'tls') await openTls(run, socket, target.host, tls);
  else if (target.protocol === 'tcp') await probeTcp(run, socket, target.port);
  else await probeMail(run, socket, target.protocol, target, tls);
}

export function createNodeProbe(
  sources: NameSources = SYSTEM_NAMES,
  usable: Network['usable'] = usableAddresses,
): Probe {
  const network = { names: createNames(sources), usable };

  return async (input, signal) => {
    const tls = { trust: () => trustOf({ ca: input.ca }), insecure: input.insecure };
    // The time to read the host's authorities must not count as the server's.
    if (/^(?:https|tls|(?:smtp|imap|pop3)s?):/i.test(input.url)) tls.trust();
    const ending = new AbortController();
    setMaxListeners(0, ending.signal);
    const run = new Run(ending.signal, endWithin);
    let timer: NodeJS.Timeout | undefined;
    let endAt = Number.POSITIVE_INFINITY;

    function endWithin(ms: Millis): void {
      if (ending.signal.aborted || performance.now() + ms >= endAt) return;
      endAt = performance.now() + ms;
      clearTimeout(timer);
      timer = setTimeout(() => {
        const missing = run.missing() ?? MISSING[run.phase];
        ending.abort(missing === '' ? null : new Down(`${missing} within ${durationText(input.timeoutMs)}`));
      }, ms);
    }

    endWithin(input.timeoutMs);
    const stopListening = whenAborted(signal, () => ending.abort(new Down('cancelled')));
    const error = await new Promise<unknown>((resolve) => {
      whenAborted(ending.signal, () => resolve(ending.signal.reason));
      perform(run, network, tls, input).then(() => resolve(null), resolve);
    });
    const failure = error === null ? '' : reasonOf(error);
    const times = run.finish();
    clearTimeout(timer);
    stopListening();
    ending.abort();
    const reason = failure === '' || run.elsewhere === '' ? failure : `${failure} (redirected to ${run.elsewhere})`;
    const { certificateEndMs, renewalEndMs } = run;
    const result = { up: failure === '', reason, ...times, certificateEndMs, renewalEndMs };
    return error instanceof CannotRun ? { ...result, cannotRun: true } : result;
  };
}
