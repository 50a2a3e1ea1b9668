// The part of `vedette doctor` that checks the brokers: they must be reachable and ready, and their clocks and versions must match this host's.
import type { Credentials } from '../../actors/transports/credentials.ts';
import { describeError } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import { createFetchJson } from '../common/fetch-json.ts';
import { patientClients, patiently } from '../common/patience.ts';
import { programVersion } from '../common/process/process.ts';
import type { Finding } from './doctor.ts';
import type { Json } from '../../actors/base/api/table/json.ts';

const { answerMs, eachMs } = limits.commands;
const CLOCK_OFF_MS = 1_000;

/** @param needsHttp false if only an agent is installed here: it uses only the gRPC ports of the brokers. */
export async function checkBrokers(
  seeds: readonly string[],
  open: () => Credentials,
  needsHttp: boolean,
): Promise<Finding[]> {
  if (seeds.length === 0)
    return [{ about: 'ports', state: 'warning', text: 'no brokers were checked', advice: 'Name one with --brokers' }];
  let credentials: Credentials;
  try {
    credentials = open();
  } catch (error) {
    return [{ about: 'ports', state: 'bad', text: describeError(error) }];
  }
  const clients = patientClients(credentials);
  const ask = (address: string, deadlineMs: number = eachMs) => clients.get(address).listBrokers({}, { deadlineMs });
  try {
    const answers = new Map(seeds.map((seed) => [seed, ask(seed, answerMs)]));
    const first = await patiently(Promise.any(answers.values())).catch(() => null);
    const brokers = first?.brokers ?? [];
    const wrongSeeds = [...answers]
      .filter(([seed]) => !brokers.some(({ grpcAddress }) => grpcAddress === seed))
      .map(([seed, answer]) => findingsIfUnreachable('a broker', seed, first === null ? answer : ask(seed)));
    const fetchJson = createFetchJson(credentials, eachMs);
    const checks = brokers.map(async (broker) => {
      const [id, grpcAddress, httpAddress] = [
        broker.brokerId ?? '',
        broker.grpcAddress ?? '',
        broker.httpAddress ?? '',
      ];
      const findings: Finding[] = [];
      const ofGrpc = findingsIfUnreachable(id, grpcAddress, ask(grpcAddress));
      try {
        const began = Date.now();
        const { body, status } = await fetchJson(httpAddress, '/api/v1/version');
        if (status === 200) findings.push(...compare(id, body as Json<'Version'>, began));
        else
          findings.push({
            about: 'version',
            state: 'warning',
            text: `${id} answers with HTTP status ${status}, so its version and clock are unknown`,
          });
        const { reasons = [], storage } = (await fetchJson(httpAddress, '/readyz')).body as Partial<
          Json<'BrokerHealth'>
        >;
        if (reasons.length > 0)
          findings.push({ about: 'broker', state: 'bad', text: `${id} is not ready: ${reasons.join('; ')}` });
        if (storage?.state === 'degraded')
          findings.push({ about: 'storage', state: 'bad', text: `${id} cannot use ${storage.url}: ${storage.reason}` });
      } catch (error) {
        const advice = 'Agents do not need this port. Without it, clocks and versions cannot be compared';
        findings.push({ ...unreachable(id, httpAddress, error), ...(needsHttp ? {} : { state: 'warning', advice }) });
      }
      findings.unshift(...(await ofGrpc));
      const isReached = !findings.some(({ about }) => about === 'ports');
      const reached: Finding = {
        about: 'ports',
        state: 'ok',
        text: `${id} answers at ${grpcAddress} and ${httpAddress}`,
      };
      return [...(isReached ? [reached] : []), ...findings];
    });
    return (await patiently(Promise.all([...wrongSeeds, ...checks]))).flat();
  } finally {
    clients.close();
  }
}

const findingsIfUnreachable = (id: string, address: string, answer: Promise<unknown>): Promise<Finding[]> =>
  answer.then(
    () => [],
    (error: unknown) => [unreachable(id, address, error)],
  );

function unreachable(id: string, address: string, error: unknown): Finding {
  const reason = describeError(error);
  // In these cases the port is open, and the reason says what to do.
  if (/certificate|token|not founded/.test(reason))
    return { about: 'ports', state: 'bad', text: `${id} at ${address}: ${reason}` };
  const finding: Finding = { about: 'ports', state: 'bad', text: `${id} does not answer at ${address}: ${reason}` };
  if (reason.includes('nothing listens')) return finding;
  return { ...finding, advice: 'If it is running, check the firewalls between the two hosts' };
}

function compare(id: string, { version, nowMs }: Json<'Version'>, askedMs: number): Finding[] {
  // The broker read its clock at some time during the request. A late answer must not look like a wrong clock.
  const offsetMs = nowMs - Math.min(Math.max(nowMs, askedMs), Date.now());
  const own = programVersion();
  const offText = `the clock of ${id} is ${(Math.abs(offsetMs) / 1000).toFixed(1)} s ${offsetMs > 0 ? 'ahead of' : 'behind'} this one`;
  const mixed = `${id} has version ${version}, and this host has ${own}`;
  return [
    Math.abs(offsetMs) < CLOCK_OFF_MS
      ? { about: 'clock', state: 'ok', text: `within ${CLOCK_OFF_MS / 1000} s of ${id}'s clock` }
      : {
          about: 'clock',
          state: 'warning',
          text: offText,
          advice: 'Synchronize both with chrony or systemd-timesyncd',
        },
    version === own
      ? { about: 'version', state: 'ok', text: `${version} on ${id}` }
      : {
          about: 'version',
          state: 'warning',
          text: mixed,
          advice: 'Finish the upgrade: one broker after another, then the agents',
        },
  ];
}
