// The requests, errors and time of each site in one minute, for the page of a host and for the first page.
import './sites.css';
import { Index, Show } from 'solid-js';
import { type Answer, lastValue } from '../../answers/answer.ts';
import { noteOf } from '../../answers/answered.tsx';
import { createAnswer } from '../../answers/read.ts';
import type { TimeView } from '../../charts/time-view.ts';
import { hostPath, link } from '../../frame/address.ts';
import { type Json, request } from '../../parts/api.ts';
import { percent, shortDuration, shortNumber } from '../../parts/format.ts';
import { activeAlerts } from '../../store/alerts.ts';
import { hostName } from '../../store/host.ts';
import { askSeries } from './past.ts';
import { useStepped } from './stepped.ts';

interface Site {
  readonly name: string;
  readonly host: string;
  readonly program: string;
  /** By the last part of the metric's name, or by the problem. */
  readonly values: Record<string, number>;
}

const ON_FIRST_PAGE = 7;
/** Most fleets have no sites, and the first page should not keep asking for them. */
const EVERY_MS = { some: 10_000, none: 60_000 };

/** Returns a test for the series of a problem that a person has accepted, and that has no new alert. */
async function askIsAccepted(): Promise<(group: Readonly<Record<string, string>>) => boolean> {
  const { accepted } = await request('GET /api/v1/alerts/accepted');
  return (group) => {
    const isAbout = ({ hostId, labels }: Pick<Json<'Acceptance'>, 'hostId' | 'labels'>) =>
      hostId === group['host'] && ['site', 'site.problem'].every((name) => labels[name] === group[name]);
    return accepted.some(isAbout) && !activeAlerts().some(isAbout);
  };
}

/** Those with a problem come first, and then the busiest. */
async function askSites(where: { start: string; end?: string; hosts?: string }): Promise<Site[]> {
  const ask = (fn: string, metric: string) => askSeries({ metric, fn, by: 'host,series', ...where });
  const rates = await ask('rate', 'site.requests,site.errors');
  if (rates.length === 0) return [];
  const others = await Promise.all([ask('avg', 'site.duration,site.sampled'), ask('last', 'site.problem')]);
  const all = [...rates, ...others.flat()];
  const isAccepted = all.some(({ group }) => 'site.problem' in group) ? await askIsAccepted() : null;
  const sites = new Map<string, Site>();
  for (const { group, values } of all) {
    if (isAccepted?.(group)) continue;
    const { site: name = '', host = '', metric = '' } = group;
    const program = group['container.name'] ?? group['systemd.unit.name'] ?? '';
    const key = `${host} ${program} ${name}`;
    const site = sites.get(key) ?? { name, host, program, values: {} };
    site.values[group['site.problem'] ?? metric.replace('site.', '')] = values[0] ?? 0;
    sites.set(key, site);
  }
  const compare = (a: Site, b: Site, name: string) => (b.values[name] ?? 0) - (a.values[name] ?? 0);
  return [...sites.values()].sort(
    (a, b) =>
      compare(a, b, 'failing') || compare(a, b, 'refused') || compare(a, b, 'slow') || compare(a, b, 'requests'),
  );
}

function Row(props: { site: Site; showsHost: boolean }) {
  const value = (name: string) => props.site.values[name] ?? 0;
  return (
    <tr>
      <td>
        {props.site.name}{' '}
        <Show when={props.showsHost} fallback={<span class="muted small">{props.site.program}</span>}>
          <a class="small" href={link(hostPath(props.site.host))}>
            {hostName(props.site.host)}
          </a>
        </Show>
        {value('sampled') > 0 && (
          <span class="pill" title="Only a part of the log is read.">
            sampled
          </span>
        )}
        {value('failing') > 0 && (
          <span class="pill" data-tone="bad">
            failing
          </span>
        )}
        {value('refused') > 0 && (
          <span class="pill" data-tone="warn">
            refused
          </span>
        )}
        {value('slow') > 0 && (
          <span class="pill" data-tone="warn">
            slow
          </span>
        )}
      </td>
      <td class="number">{shortNumber(value('requests'))}/s</td>
      <td class="number">{value('requests') > 0 ? percent(Math.min(1, value('errors') / value('requests'))) : '–'}</td>
      <td class="number">{'duration' in props.site.values ? shortDuration(1_000 * value('duration')) : '–'}</td>
    </tr>
  );
}

function Table(props: { answer: Answer<readonly Site[]>; most?: number }) {
  const sites = () => lastValue(props.answer) ?? [];
  const part = () => (sites().length > (props.most ?? Number.NaN) ? `, ${props.most} of ${sites().length} sites` : '');
  return (
    <Show when={sites().length > 0}>
      <section class="card site-requests" data-answer={props.answer.state}>
        <h2>
          Requests{' '}
          <span class="muted small">{noteOf(props.answer, 'the requests') || `in the last minute${part()}`}</span>
        </h2>
        <table>
          <thead>
            <tr>
              <th>Site</th>
              <th class="number">Rate</th>
              <th class="number">Errors</th>
              <th class="number" title="The mean, if the access log has durations.">
                Time
              </th>
            </tr>
          </thead>
          <tbody>
            <Index each={sites().slice(0, props.most)}>
              {(site) => <Row site={site()} showsHost={props.most !== undefined} />}
            </Index>
          </tbody>
        </table>
      </section>
    </Show>
  );
}

export function HostSites(props: { hostId: string; view: TimeView }) {
  const ask = (end = Math.ceil(1_000 * props.view.range()[1])) =>
    askSites({ hosts: props.hostId, start: `${end - 60_000}`, end: `${end}` });
  const { answer } = useStepped(props.view, () => ask());
  return <Table answer={answer()} />;
}

export function AllSites() {
  const sites = createAnswer({
    name: 'sites',
    ask: () => askSites({ start: '-60s' }),
    everyMs: (last) => (last?.length ? EVERY_MS.some : EVERY_MS.none),
  });
  return <Table answer={sites()} most={ON_FIRST_PAGE} />;
}
