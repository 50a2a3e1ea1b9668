// Follows the waits that agents report with --connections, from the program or the URL of an alert to their end. The rules are in core/host/waits.
import type { AgreedAlert } from '../../../core/alerts/alert-log.ts';
import { checkLagMs } from '../../../core/alerts/inhibitions/ties.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { rangeOf } from '../../../core/alerts/rules/parsed-query.ts';
import { cached } from '../../../core/base/cached.ts';
import type { Check } from '../../../core/features/checks/check.ts';
import { endpointOf, hostFinder, ownerOf } from '../../../core/features/checks/owner.ts';
import { describeError, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { hostIdFrom, instanceName } from '../../../core/base/instances.ts';
import { findLabel } from '../../../core/data/model/labels.ts';
import { limits } from '../../../core/base/limits.ts';
import { CONTAINER_NAME, PROGRAM_NAME, UNIT_NAME } from '../../../core/data/model/program.ts';
import { stepsBetween } from '../../../core/data/promql/samples.ts';
import {
  type Fleet,
  followCheck,
  type Following,
  followProgram,
  type Hop,
  serverAt,
} from '../../../core/host/waits/follow.ts';
import { type HostWaits, hostWaitsOf, waitsQuery } from '../../../core/host/waits/host-waits.ts';
import { describeChain } from '../../../core/host/waits/sentence.ts';
import type { FoundWaits } from '../../../core/host/waits/waited.ts';
import type { PromqlRange } from '../../query/promql/promql.ts';
import type { AlertContext } from '../context.ts';

export interface Waits {
  /** False if `find` would find nothing, whatever the agents report. It may be true for an alert without a host. */
  mayWait(alert: AgreedAlert, rule: Rule): boolean;
  /** Resolves to null if nothing waits, or if it is unclear for what. Never rejects. */
  find(alert: AgreedAlert, rule: Rule, signal: AbortSignal): Promise<FoundWaits | null>;
}

type Chain = readonly Hop[] | null;

const { beforeMs, quickScanEveryMs: stepMs, waitLeastMs } = limits.connections;
/** An outage may begin this long before its rule can see it. */
const LAG_MS = 30_000;
/** Its beginning is searched no further back than this. */
const SEARCH_MAX_MS = 30 * 60_000;
const LOOKBACK_MS = 5_000;
const NAMING_LABELS = ['systemd.unit.name', UNIT_NAME, CONTAINER_NAME, PROGRAM_NAME];

/** The names and ports by which an alert calls a program. An alert about a whole host has none. */
function subjectsOf({ host, labels, ties }: AgreedAlert): { names: string[]; ports: number[] } {
  const things = (kind: RegExp) => ties?.things.flatMap((thing) => kind.exec(thing)?.[1] ?? []) ?? [];
  const job = labels['job'] === undefined ? [] : [labels['job'], `${labels['job']}.service`];
  const names = [
    ...things(/^(?:unit|container) (.+)/),
    ...NAMING_LABELS.flatMap((name) => findLabel(labels, name) ?? []),
  ];
  const ports = [...things(/^port (\d+)/), labels['port']].map(Number).filter((port) => port > 0);
  return host === '' ? { names: [], ports: [] } : { names: names.length + ports.length > 0 ? names : job, ports };
}

function* fromAlert(fleet: Fleet, alert: AgreedAlert): Following<Chain> {
  const { host } = alert;
  const { names, ports } = subjectsOf(alert);
  const seen = yield host;
  if (seen === null) return null;
  const owners = ports.map((port) => serverAt(fleet, host, '', port, seen).program.name);
  // The port of a container belongs to a proxy, which also serves other containers.
  const isContainer = alert.ties?.things.some((thing) => thing.startsWith('container '));
  const all = isContainer ? names : [...names, ...owners];
  const waiting = seen.waits.filter(({ address, program }) => address !== '' && all.includes(program.name));
  const program = waiting[0]?.program;
  if (program === undefined || waiting.some((wait) => wait.program.name !== program.name)) return null;
  return yield* followProgram(fleet, { host, program }, seen);
}

export function createWaits(ports: AlertContext): Waits {
  const fleets = new WeakMap<object, Fleet>();
  const fleetNow = (hosts = ports.list.hosts()) =>
    cached(fleets, hosts, () => ({ hosts, findHost: hostFinder(hosts.values()) }));

  const checkOf = ({ subject }: AgreedAlert, { metric }: Rule): Check | undefined =>
    metric === 'vedette.check.down' ? ports.checks().get(subject)?.check : undefined;

  function mayWait(alert: AgreedAlert, rule: Rule): boolean {
    const check = checkOf(alert, rule);
    if (check !== undefined) return endpointOf(check).port > 0 && ownerOf(check, fleetNow().findHost) !== '';
    const subjects = subjectsOf(alert);
    // Only an agent reports addresses.
    return (
      subjects.names.length + subjects.ports.length > 0 && ports.list.hosts().get(alert.host)?.addresses !== undefined
    );
  }

  const query = async (text: string, range: PromqlRange, signal: AbortSignal) =>
    (await ports.promql.query(text, range, { signal, isRule: true })).value;
  const skewOf = (host: string): Millis => Math.round(ports.list.hosts().get(host)?.clockSkewMs ?? 0);

  async function readHost(host: string, fromMs: Millis, nowMs: Millis, signal: AbortSignal): Promise<HostWaits | null> {
    const steps = stepsBetween(nowMs - stepMs * Math.ceil((nowMs - fromMs + beforeMs) / stepMs), nowMs, stepMs);
    const skewMs = skewOf(host);
    const range = { startMs: steps.startMs + skewMs, endMs: nowMs + skewMs, stepMs, lookbackMs: LOOKBACK_MS };
    const value = await query(waitsQuery(instanceName(host)), range, signal);
    return hostWaitsOf(value.type === 'vector' ? value.series : [], steps, fromMs);
  }

  /**
   * The time of the check's last quick run. Null if it fails at once: then it waits for nobody, though other sites behind its proxy may.
   * @param otherwiseMs for a check that has had no quick run.
   */
  async function slowSince(name: string, otherwiseMs: Millis, signal: AbortSignal): Promise<Millis | null> {
    const nowMs = ports.clock.now();
    const text = `check_duration_seconds{check=${JSON.stringify(name)}}[${Math.round(nowMs - otherwiseMs + beforeMs)}ms]`;
    const value = await query(text, { startMs: nowMs, endMs: nowMs, stepMs: 0 }, signal);
    const all = (value.type === 'matrix' ? value.series : []).flatMap(({ labels, times, values }) => {
      const quickAt = values.findLastIndex((seconds) => 1000 * seconds < waitLeastMs);
      if (quickAt === values.length - 1) return [];
      return quickAt < 0 ? otherwiseMs : (times[quickAt] ?? 0) - skewOf(hostIdFrom(labels['instance'] ?? ''));
    });
    return all.length === 0 ? null : Math.max(...all);
  }

  function fromCheck(fleet: Fleet, check: Check): Following<Chain> {
    const host = ownerOf(check, fleet.findHost);
    const { host: name, port } = endpointOf(check);
    const addresses = fleet.hosts.get(host)?.addresses ?? [];
    const [only, other] = addresses;
    return followCheck(fleet, host, other === undefined ? (only ?? name) : name.replaceAll(/[[\]]/g, ''), port);
  }

  async function find(alert: AgreedAlert, rule: Rule, signal: AbortSignal): Promise<FoundWaits | null> {
    const nowMs = ports.clock.now();
    const fleet = fleetNow();
    const check = checkOf(alert, rule);
    const lagMs = LAG_MS + (check === undefined ? rangeOf(rule) + LAG_MS : checkLagMs(check));
    const earliestMs = Math.max(nowMs - SEARCH_MAX_MS, alert.beganMs - lagMs);
    const fromMs = check === undefined ? earliestMs : await slowSince(alert.subject, earliestMs, signal);
    if (fromMs === null) return null;
    const following = check === undefined ? fromAlert(fleet, alert) : fromCheck(fleet, check);
    const read = new Map<string, Promise<HostWaits | null>>();
    let next = following.next(null);
    while (next.done !== true) {
      const host = next.value;
      next = following.next(await cached(read, host, () => readHost(host, fromMs, nowMs, signal)));
    }
    return next.value && describeChain(next.value, fleet);
  }

  return {
    mayWait,
    async find(alert, rule, signal) {
      try {
        return mayWait(alert, rule) ? await find(alert, rule, signal) : null;
      } catch (error) {
        // The shard of a host may be away in the same outage.
        if (!(error instanceof VedetteError)) ports.warn(`waits cannot be followed: ${describeError(error)}`);
        return null;
      }
    },
  };
}
