// One run of a ping check. Node.js has no sockets for ICMP, so the host's `ping` sends each packet. One reply is enough.
import { execFile } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { findAddresses, type Network } from './connect.ts';
import { CannotRun, Down } from './reasons.ts';
import type { Run } from './run.ts';

const NO_REPLY = 'no reply to ping';
const FORBIDDEN = /not permitted|permission denied/i;
const { packets, packetsApartMs } = limits.checks;

/** The exit codes differ between the kinds of ping, so their words decide. */
function failureOf({ code, stdout = '', stderr = '' }: { code?: unknown; stdout?: string; stderr?: string }): Error {
  const output = stdout + stderr;
  if (code === 'ENOENT')
    return new CannotRun(
      'the agent cannot ping: its host lacks the program ping, which is in the package iputils-ping or iputils',
    );
  if (code === 'EPERM' || code === 'EACCES' || FORBIDDEN.test(stderr))
    return new CannotRun('the agent may not ping: it lacks CAP_NET_RAW, or its host forbids it');
  if (/network is (?:unreachable|down)|cannot assign|family not supported/i.test(output))
    return new Down('network unreachable');
  if (/unreachable|no route|host is down/i.test(output)) return new Down('host unreachable');
  if (/packet loss/.test(stdout)) return new Down(NO_REPLY);
  return new CannotRun(`the agent cannot ping: ${stderr.trim().split('\n')[0] || `ping failed with ${String(code)}`}`);
}

function sendPacket(address: string, signal: AbortSignal): Promise<{ readonly stdout: string }> {
  const env = { PATH: process.env['PATH'], LC_ALL: 'C' };
  const sent = promisify(execFile)('ping', ['-n', '-c', '1', address], { signal, env });
  // If the host's firewall refuses the packet, ping says so, but still waits for a reply until the run has timed out.
  sent.child.stderr?.on('data', (text: string) => FORBIDDEN.test(text) && sent.child.kill());
  return sent;
}

export async function probePing(run: Run, network: Network, host: string, timeoutMs: Millis): Promise<void> {
  const addresses = await findAddresses(run, network, host);
  const { signal } = run;
  const apartMs = Math.min(packetsApartMs, timeoutMs / (packets + 1));
  run.enter('wait');
  run.missing = () => NO_REPLY;
  const stdout = await new Promise<string>((resolve, reject) => {
    const failures: Error[] = [];
    for (let at = 0; at < packets; at++)
      delay(at * apartMs, addresses[at % addresses.length] ?? '', { signal })
        .then((address) => sendPacket(address, signal))
        .then(
          (reply) => resolve(reply.stdout),
          (error: object) => {
            const failure = (failures[at] = failureOf(error));
            if (failure instanceof CannotRun) reject(failure);
            // The first address is IPv4 if there is one, and a host without IPv6 says little about the others.
            else if (Object.keys(failures).length === packets) reject(failures[0]);
          },
        );
  });
  const [, ms] = /time[=<]([\d.]+) ?ms/.exec(stdout) ?? [];
  // Starting the program takes longer than most round trips.
  if (ms !== undefined) run.correctPhase(Number(ms));
}
