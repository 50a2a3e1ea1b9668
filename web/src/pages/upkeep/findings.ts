// The lines of the page "Upkeep". Only what somebody must act on is amber or red.
import { cached } from '../../../../src/core/base/cached.ts';
import type { Json } from '../../parts/api.ts';
import { bytes, count, dayAndTime, duration, inOrder, longDuration, wholeDuration } from '../../parts/format.ts';
import { hostName } from '../../store/host.ts';

export interface Finding {
  /** `note` is for what is not set up, or not known. */
  readonly tone: 'ok' | 'note' | 'warn' | 'bad';
  readonly text: string;
  /** True if it says that there is none of something, which only a fresh answer can tell. */
  readonly isNone?: true;
  readonly detail?: string;
  readonly hostIds?: readonly string[];
  readonly command?: string;
}

/** The newest samples that a broker has stored about itself. A value is missing if there is none. */
export interface BrokerFacts {
  readonly id: string;
  readonly version: string | undefined;
  readonly freeBytes: number | undefined;
  readonly daysUntilFull: number | undefined;
  readonly isRemovingEarly: boolean;
  readonly certificateEndMs: number | undefined;
}

const DAY_MS = 86_400_000;
/** These are the levels of the built-in rules `broker-disk-full`, `history-fills-disk` and `certificate-expires`. */
const FULL_BYTES = 2 ** 30;
const FULL_DAYS = 7;
const SOON_MS = 14 * DAY_MS;

/** A version with a suffix, such as 0.4.0-rc.1, counts as its release. */
const compareVersions = (a: string, b: string) => inOrder(a.replace(/[-+~].*/, ''), b.replace(/[-+~].*/, ''));

const partsOf = (brokers: readonly BrokerFacts[], { dashboards }: Json<'Upkeep'>) => [
  ...brokers.map(({ id, version }) => ({ name: `broker ${id}`, version })),
  ...dashboards.flatMap(({ name, version, answers }) => (answers ? { name: `the dashboard on ${name}`, version } : [])),
];

/** The newest version among the brokers and the installed dashboards; undefined if none reports one. */
export const serverVersion = (brokers: readonly BrokerFacts[], upkeep: Json<'Upkeep'>): string | undefined =>
  partsOf(brokers, upkeep)
    .flatMap(({ version }) => version ?? [])
    .sort(compareVersions)
    .at(-1);

export function versionFindings(brokers: readonly BrokerFacts[], upkeep: Json<'Upkeep'>): Finding[] {
  const names = new Map<string | undefined, string[]>();
  for (const { name, version } of partsOf(brokers, upkeep)) cached(names, version, () => []).push(name);
  return Array.from(names, ([version, parts]) => {
    const detail = `On ${parts.join(', ')}.`;
    if (version === undefined)
      return {
        tone: 'note',
        text: 'No version is reported',
        detail: `${detail} A broker that is down reports none.`,
      };
    return { tone: version === serverVersion(brokers, upkeep) ? 'ok' : 'warn', text: `vedette ${version}`, detail };
  });
}

export function agentFindings(own: string | undefined, hosts: readonly Json<'Host'>[]): Finding[] {
  const versions = new Map<string, string[]>();
  for (const { hostId, agentVersion } of hosts)
    if (agentVersion !== undefined) cached(versions, agentVersion, () => []).push(hostId);
  if (versions.size === 0) return [{ tone: 'note', text: 'No agent has reported its version', isNone: true }];
  return [...versions]
    .sort(([a], [b]) => compareVersions(a, b))
    .map(([version, hostIds]) => {
      const text = `${count(hostIds.length, 'agent runs', 'agents run')} ${version}`;
      const order = own !== undefined && /^\d/.test(version) ? compareVersions(version, own) : 0;
      if (order === 0) return { tone: version === own ? 'ok' : 'note', text };
      const detail =
        order < 0 ? 'That is older than the server.' : 'That is newer than the server. Upgrade the server.';
      return { tone: 'warn', text, detail, hostIds: hostIds.sort((a, b) => inOrder(hostName(a), hostName(b))) };
    });
}

function diskFinding({ id, freeBytes, daysUntilFull = FULL_DAYS, isRemovingEarly }: BrokerFacts): Finding {
  if (freeBytes === undefined) return { tone: 'note', text: `Broker ${id} reports no free space` };
  const text = `${bytes(freeBytes)} free on broker ${id}`;
  if (freeBytes < FULL_BYTES) return { tone: 'bad', text };
  if (daysUntilFull < FULL_DAYS)
    return { tone: 'warn', text, detail: `The history will fill it in ${duration(daysUntilFull * DAY_MS)}.` };
  if (isRemovingEarly)
    return {
      tone: 'warn',
      text,
      detail: 'It removes samples early, because the history has reached --retention-bytes.',
    };
  return { tone: 'ok', text };
}

export function diskFindings(brokers: readonly BrokerFacts[], { retention }: Json<'ClusterStatus'>): Finding[] {
  if (retention === undefined) return brokers.map(diskFinding);
  const { bytesUsed = 0, bytesMax } = retention;
  const text = `The history takes ${bytes(bytesUsed)}${bytesMax === 0 ? '' : ` of at most ${bytes(bytesMax)}`}`;
  const history: Finding = {
    tone: 'ok',
    text,
    ...(brokers.length > 1 && { detail: 'On the broker that has answered.' }),
    ...(bytesUsed === 0 && { detail: 'The first samples are still in the log, which does not count.' }),
  };
  return [...brokers.map(diskFinding), history];
}

export const lossFindings = ({ missingHistory = [] }: Json<'ClusterStatus'>): Finding[] =>
  missingHistory
    .filter(({ missingFiles }) => missingFiles > 0)
    .map(({ broker, missingFiles }) => ({
      tone: 'bad',
      text: `${count(missingFiles, 'history file is', 'history files are')} damaged or lost on broker ${broker}`,
      detail: 'The Cluster page names the times, and says what you can do.',
    }));

export const recoveryFindings = ({ losses = [] }: Json<'Upkeep'>): Finding[] =>
  losses.map(({ shards, fromMs, toMs }) => ({
    tone: 'note',
    text: `Samples of ${count(shards.length, 'shard')} ${fromMs === 0 ? 'up' : `from ${dayAndTime(fromMs)}`} to ${dayAndTime(toMs)} may be lost`,
    detail: 'A restore or a recovery went on without them. Answers about that time say that they are incomplete.',
  }));

export function retentionFindings({ retention }: Json<'ClusterStatus'>): Finding[] {
  if (retention === undefined) return [{ tone: 'note', text: 'The broker has no limit, or keeps no history' }];
  const { samplesMs, minutesMs, removedBeforeMs } = retention;
  const text = `Samples stay for ${wholeDuration(samplesMs)}, and values of each minute for ${wholeDuration(minutesMs)}`;
  return [
    {
      tone: 'ok',
      text,
      ...(removedBeforeMs && { detail: `Samples before ${dayAndTime(removedBeforeMs)} are removed.` }),
    },
  ];
}

export function backupFindings({ backups }: Json<'Upkeep'>, nowMs: number): Finding[] {
  if (backups.length === 0) {
    const command = 'sudo vedette install backup --to /srv/vedette-backups';
    return [
      {
        tone: 'note',
        text: 'No backups are scheduled',
        isNone: true,
        detail:
          'On an installed server, this makes one every night. With --to s3://BUCKET/PREFIX, they outlive the server.',
        command,
      },
    ];
  }
  return backups.map(({ broker, directory, savedMs, problem }) => {
    const last = savedMs === null ? 'has not run yet' : `was made ${longDuration(nowMs - savedMs)} ago`;
    const tone = problem !== '' ? 'bad' : savedMs === null ? 'note' : 'ok';
    const good = problem !== '' && savedMs !== null ? `. The last good one was made on ${dayAndTime(savedMs)}.` : '';
    return { tone, text: `The backup of ${broker} ${problem || last}`, detail: `In ${directory}${good}` };
  });
}

function validity(whose: string, endMs: number | null, nowMs: number): Finding {
  const about = `The certificate of ${whose}`;
  if (endMs === null) return { tone: 'note', text: `${about} has not been issued yet` };
  if (endMs <= nowMs) return { tone: 'bad', text: `${about} has expired` };
  const left = endMs - nowMs < 2 * DAY_MS ? duration(endMs - nowMs) : `${Math.floor((endMs - nowMs) / DAY_MS)} days`;
  return { tone: 'ok', text: `${about} is valid for ${left}` };
}

export function certificateFindings(brokers: readonly BrokerFacts[], upkeep: Json<'Upkeep'>, nowMs: number): Finding[] {
  // A dashboard says itself when somebody must act, because it may renew a short certificate in time.
  const ofDashboards = upkeep.dashboards.flatMap(({ name, answers, certificate }): Finding[] => {
    if (!answers || certificate === undefined) return [];
    const whose = `the dashboard on ${name}`;
    const problem: Finding = { tone: 'bad', text: `The certificate of ${whose} ${certificate.problem}` };
    return [
      { ...(certificate.problem ? problem : validity(whose, certificate.expiresMs, nowMs)), detail: certificate.name },
    ];
  });
  const ofBrokers = brokers.flatMap(({ id, certificateEndMs: endMs }): Finding[] => {
    if (endMs === undefined) return [];
    const finding = validity(`broker ${id}`, endMs, nowMs);
    return [finding.tone === 'ok' && endMs - nowMs < SOON_MS ? { ...finding, tone: 'warn' } : finding];
  });
  const all = [...ofDashboards, ...ofBrokers];
  return all.length > 0 ? all : [{ tone: 'note', text: 'No broker or dashboard reports a certificate', isNone: true }];
}

/** `versionFindings` and `certificateFindings` leave these out. */
export const dashboardFindings = ({ dashboards }: Json<'Upkeep'>): Finding[] =>
  dashboards
    .filter(({ answers }) => !answers)
    .map(({ name, seenMs }) => ({
      tone: 'bad',
      text: `The dashboard on ${name} has not answered since ${dayAndTime(seenMs)}`,
    }));

export interface Deliveries {
  /** False if the rule `receiver-failing` is off. */
  readonly areWatched: boolean;
  readonly failureOf: (receiver: string) => string | undefined;
}

function heartbeatFinding(name: string, { holdsMessages }: Json<'Upkeep'>, deliveries: Deliveries): Finding {
  const failure = holdsMessages
    ? 'A restored cluster sends no messages until you allow it.'
    : deliveries.failureOf(name);
  if (failure !== undefined) return { tone: 'bad', text: `The receiver ${name} gets no heartbeats`, detail: failure };
  const text = `The receiver ${name} expects heartbeats`;
  if (deliveries.areWatched) return { tone: 'ok', text };
  return {
    tone: 'note',
    text,
    detail: 'It is not known whether they arrive, because the rule receiver-failing is off.',
  };
}

export function watchFindings(
  upkeep: Json<'Upkeep'>,
  receivers: readonly Json<'Receiver'>[],
  deliveries: Deliveries,
): Finding[] {
  const findings = receivers
    .filter(({ kind }) => kind === 'heartbeat')
    .map(({ name }) => heartbeatFinding(name, upkeep, deliveries));
  if (findings.length === 0)
    findings.push({
      tone: 'note',
      text: 'Nobody is told if vedette itself dies',
      detail: 'A receiver of the kind heartbeat does that.',
      isNone: true,
    });
  if (upkeep.lastOutage === null) return findings;
  const { fromMs, toMs } = upkeep.lastOutage;
  return [
    ...findings,
    { tone: 'note', text: `No broker ran for ${longDuration(toMs - fromMs)}, from ${dayAndTime(fromMs)}` },
  ];
}
