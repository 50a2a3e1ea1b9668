// The times that docs/alerts.md promises, and what it takes to name an alert in a message.
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { parseSelector } from '../../../src/core/data/model/names.ts';
import type { Scenario } from '../format/scenario.ts';
import type { Arrival, Look } from '../run/alerts.ts';

export const TOLD_MS = 5 * MINUTE_MS;
/** A message also gathers for some seconds. */
export const PUT_OFF_MS = 15 * MINUTE_MS + 20_000;
export const OUTAGE_MS = 3 * MINUTE_MS;
/** A rule or a check may need this long to see a failure. */
export const LAG_MS = MINUTE_MS;

/** True while a site or a check of the host fails. The ends of the host's alerts may wait for that. */
export const failsVisitors = (hostId: string, { alerts }: Look): boolean =>
  alerts.some(({ rule, host, checkHost }) =>
    rule === 'check-down' ? checkHost === hostId : rule.startsWith('requests-') && host === hostId,
  );

type Named = Pick<Json<'Alert'>, 'rule' | 'hostId' | 'labels' | 'text'>;

/** The names that tell an alert from the others of its rule and host. Only the rules about requests mean a web site by `site`. */
export const placesOf = ({ rule, labels }: Pick<Named, 'rule' | 'labels'>): string[] =>
  ['systemd.unit.name', 'container.name', ...(rule.startsWith('requests-') ? ['site'] : [])].flatMap(
    (label) => labels[label] ?? [],
  );

/** The scrape jobs that the steps give a host. */
const jobsOf = (host: string, { steps }: Scenario): string[] =>
  steps.flatMap((step) => {
    const labels = new Map(step.fault === 'series' ? parseSelector(step.metric).labels : []);
    return labels.get('instance') === host ? (labels.get('job') ?? []) : [];
  });

export function names({ holds, heldText = '', text, rule: cause }: Arrival, alert: Named, scenario: Scenario): boolean {
  const { rule, hostId, labels } = alert;
  const places = placesOf(alert);
  const things = [`${'check' in labels ? 'check' : 'host'} ${hostId}`, `service ${labels['job']}`, ...places];
  // A message that says that a container is down has named it, also for the alert about its health that follows.
  const heldCritical = holds?.alerts.filter(
    (held) => held.rule !== rule && held.host === hostId && held.severity === 'critical',
  );
  return (
    heldCritical?.some((held) => places.some((name) => held.text.includes(name))) === true ||
    holds?.alerts.some(
      (held) => held.rule === rule && held.host === hostId && places.every((name) => held.text.includes(name)),
    ) === true ||
    things.some((thing) => heldText.includes(thing) || holds?.things.some((each) => each.endsWith(thing))) ||
    heldText.includes(alert.text.slice(0, 100)) ||
    (heldText.includes(`${rule} of `) && heldText.includes(hostId)) ||
    (cause !== rule && places.some((name) => text.includes(name))) ||
    (cause === 'job-silent' && rule === 'host-offline' && jobsOf(hostId, scenario).some((job) => text.includes(job)))
  );
}
