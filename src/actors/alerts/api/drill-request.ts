// Answers the request for a drill (drill.ts): finds the host, the rule and the time that it means.
import { NO_TIES, tiesOf } from '../../../core/alerts/inhibitions/ties.ts';
import { momentIn, nextMomentOf } from '../../../core/alerts/on-call/wall-clock.ts';
import { refuseUnclearZone } from '../../../core/alerts/send/unclear-zones.ts';
import { checkZone } from '../../../core/alerts/send/weekly.ts';
import { hostFinder } from '../../../core/features/checks/owner.ts';
import { didYouMean } from '../../../core/base/text/did-you-mean.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { labelsOfHost } from '../../../core/data/model/labels.ts';
import { namesOfHost, OWN_HOSTS } from '../../../core/data/model/own-hosts.ts';
import { durationOf } from '../../../core/base/text/units.ts';
import { runWork } from '../../../streams/run-work.ts';
import type { Json } from '../../base/api/table/json.ts';
import { createFetchHosts } from '../../query/queries/fetch-hosts.ts';
import type { AlertContext } from '../context.ts';
import { runDrill } from './drill.ts';

function momentOfDrill({ at = 'now', zone = 'UTC' }: Json<'NewDrill'>, now: Millis): Millis {
  refuseUnclearZone(checkZone(zone, 'zone'), undefined, 'zone');
  const text = String(at).trim() || 'now';
  const [, sign, span = ''] = /^(?:now)?([+-]?)(.*)$/.exec(text) ?? [];
  const spanMs = text === 'now' ? 0 : durationOf(span);
  const readings = [
    spanMs === null ? Number.NaN : now + (sign === '-' ? -spanMs : spanMs),
    momentIn(zone, /^\d{10,}$/.test(text) ? Number(text) : text),
    nextMomentOf(zone, text, now),
  ];
  const moment = readings.find((each) => each >= 0 && each <= Date.UTC(9999, 0));
  if (moment !== undefined) return Math.round(moment);
  throw invalidArgument(
    'at',
    `at is ${JSON.stringify(at)}; it must be a time such as "sun 03:00", 2027-01-31T22:00, 2027-01-31T21:00Z or +2h`,
  );
}

export async function answerDrill(
  ports: AlertContext,
  request: Json<'NewDrill'>,
  signal?: AbortSignal,
): Promise<Json<'Drill'>> {
  const { pool, clock, checks, stores, dispatch } = ports;
  const { host: named = '', labels = {} } = request;
  const atMs = momentOfDrill(request, clock.now());
  const { incompleteReason } = await stores.rules.completeness();
  const list = named === '' ? undefined : await createFetchHosts(pool)(['*', OWN_HOSTS]);
  const hosts = list?.hosts ?? [];
  const host =
    hosts.find(({ hostId }) => hostId === named) ?? hosts.find(({ hostId }) => namesOfHost(hostId).includes(named));
  const isCheck = checks().has(named);
  const usual = named === '' ? 'drill' : isCheck && host === undefined ? 'check-down' : 'host-offline';
  const name = request.rule || labels['alertname'] || usual;
  const routed = ports.routed();
  // The question makes the routes read the current external labels.
  if (routed?.isReady() !== undefined) await ports.externalLabels();
  const real = dispatch();
  // The rules of Prometheus are stored under other names if several have the same.
  const rule = real.rules.get(name) ?? [...real.rules.values()].find(({ prometheus }) => prometheus?.name === name);
  const ids = hosts.map(({ hostId }) => hostId);
  const warnings = [
    incompleteReason,
    list?.complete === false && 'the list of hosts is incomplete, so labels may be missing',
    named !== '' &&
      host === undefined &&
      !isCheck &&
      `there is no host ${JSON.stringify(named)}, so the alert has no labels of a host${didYouMean(named, ids, '')}`,
    rule === undefined &&
      name !== usual &&
      `there is no rule ${JSON.stringify(name)}, so the drill imagines one${didYouMean(name, [...real.rules.keys()], '')}`,
    rule?.off === true && `the rule ${rule.name} is switched off, so it raises no real alert`,
  ].filter((text) => typeof text === 'string');
  const byId = new Map(hosts.map((each) => [each.hostId, each]));
  const around = {
    hosts: byId,
    isComplete: true,
    findHost: hostFinder(hosts),
    checkOf: (of: string) => checks().get(of)?.check,
  };
  const about = { rule: rule?.name ?? name, subject: named, host: host?.hostId ?? '', severity: '', labels };
  const ties = tiesOf(about, rule, NO_TIES, around);
  const hostLabels = labelsOfHost(byId.get(ties.host) ?? host);
  const imagined = { rule: about.rule, host: host?.hostId ?? named, hostLabels, ties };
  // Routes then see these labels alone, without the name and the severity of an imagined rule.
  const isBare = routed !== undefined && name === 'drill' && rule === undefined;
  const given = isBare ? { alertname: '', ...labels } : labels;
  return {
    ...(await runWork(runDrill(real, { ...imagined, labels: given, atMs }, routed), clock, signal)),
    warnings,
  };
}
