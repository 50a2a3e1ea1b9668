// The answers from which the first page judges, and what is doubtful about each.
import { createMemo } from 'solid-js';
import { type Answer, lastValue } from '../../answers/answer.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import { browserNow } from '../../parts/now.ts';
import { activeAlerts, alertsAnswer, pastAlerts } from '../../store/alerts.ts';
import { clusterHealth, isClusterUnavailable, isOverloaded } from '../../store/cluster.ts';
import { type Fleet, isOutdated } from '../../store/fleet.ts';
import { linkState, serverNow } from '../../stream/connection.ts';
import { createCoverage } from '../services/coverage-data.ts';
import { type Facts, problemsOf, verdictOf } from './verdict.ts';
import { byTone, kindsOfChecks, kindsOfHosts } from './watched.ts';

const EVERY_MS = 5_000;
const PER_CHECK_MS = 10;
const FIRST_ANSWER_MS = 8_000;

/** Returns '' if the answer can be trusted, and null while a new one is awaited. */
function flawOf(answer: Answer<unknown>): string | null {
  if (answer.state === 'fresh') return '';
  return ('reason' in answer && answer.reason) || null;
}

function lost(): Facts['lost'] {
  const alerts = alertsAnswer();
  if (alerts.state === 'failed' || isOutdated(alerts))
    return {
      sinceMs: 'sinceMs' in alerts ? alerts.sinceMs : null,
      reason: `The alerts cannot be read: ${flawOf(alerts)}.`,
    };
  return isClusterUnavailable() ? { sinceMs: null, reason: 'The brokers have no leader.' } : null;
}

function clusterDoubt(): string {
  const { state, missing } = clusterHealth();
  if (state === 'partial') return 'Some shards have no leader.';
  if (isOverloaded()) return 'Alerts may be late.';
  return missing === '' ? '' : `Some hosts are not up to date: ${missing}.`;
}

export function createOverviewData(fleet: Fleet) {
  const checks = createRouteAnswer('GET /api/v1/checks', {
    everyMs: (last) => Math.min(2 * EVERY_MS, EVERY_MS + PER_CHECK_MS * (last?.checks.length ?? 0)),
  });
  const receivers = createRouteAnswer('GET /api/v1/alerts/receivers', { everyMs: 2 * EVERY_MS });
  const coverage = createCoverage(fleet);
  const openedMs = serverNow();
  const askedMs = Date.now();
  const isPatient = createMemo(() => browserNow() - askedMs < FIRST_ANSWER_MS);
  const flaws = {
    hosts: () => flawOf(fleet.list()),
    checks: () => flawOf(checks()),
    receivers: () => flawOf(receivers()),
    alerts: () => flawOf(alertsAnswer()),
    brokers: () => (clusterHealth().state !== 'unknown' ? '' : isPatient() ? null : 'no answer arrives'),
  };
  const doubts = () => [
    ...Object.entries(flaws).flatMap(([what, of]) => (of() ? `The ${what} are not all known: ${of()}.` : [])),
    ...[clusterDoubt(), linkState() === 'lost' ? 'The connection for live data is lost.' : ''].filter(Boolean),
  ];

  const ofHosts = createMemo(() => kindsOfHosts(fleet.hosts, coverage.services()));
  const ofChecks = createMemo(() => kindsOfChecks(lastValue(checks())?.checks ?? []));
  const things = createMemo(() =>
    Object.values({ ...ofChecks(), ...ofHosts() })
      .flatMap((kind) => kind.things)
      .sort(byTone),
  );
  const problems = createMemo(() => problemsOf(activeAlerts(), openedMs));
  const verdict = createMemo(() => {
    browserNow();
    return verdictOf({
      nowMs: serverNow(),
      isLoading: Object.values(flaws).some((of) => of() === null) || (coverage.isLoading() && isPatient()),
      lost: lost(),
      doubts: doubts(),
      problems: problems(),
      alerts: activeAlerts(),
      lastEndedMs: pastAlerts().length === 0 ? null : Math.max(...pastAlerts().map(({ sinceMs }) => sinceMs)),
      things: things(),
      brokersDown: clusterHealth().brokers - clusterHealth().brokersUp,
      receivers: lastValue(receivers())?.receivers ?? [],
    });
  });
  const isKnown = (what: keyof typeof flaws) => flaws[what]() === '' && lost() === null;
  return {
    verdict,
    problems,
    coverage,
    ofHosts,
    ofChecks,
    checks: () => lastValue(checks()),
    receivers: () => lastValue(receivers()),
    isKnown,
    isLost: (): boolean => lost() !== null,
  };
}

export type OverviewData = ReturnType<typeof createOverviewData>;
