// The page "Upkeep": versions, disks, backups and certificates of vedette itself.
import { createMemo, For, Index, Show } from 'solid-js';
import './upkeep.css';
import { type Answer, combine, lastValue, mapAnswer } from '../../answers/answer.ts';
import { AnswerNote } from '../../answers/answered.tsx';
import { createRouteAnswer } from '../../answers/read.ts';
import { hostPath, link } from '../../frame/address.ts';
import type { AnswerOf, Json } from '../../parts/api.ts';
import { CopyCommand } from '../../parts/copy-command.tsx';
import { ManualLink } from '../../parts/manual-link.tsx';
import { alertsAnswer } from '../../store/alerts.ts';
import { hostName } from '../../store/host.ts';
import { serverNow } from '../../stream/connection.ts';
import { failureOfReceiver } from '../alerts/alert-facts.ts';
import { isWatched } from '../overview/watched.ts';
import {
  agentFindings,
  backupFindings,
  type BrokerFacts,
  certificateFindings,
  dashboardFindings,
  diskFindings,
  type Finding,
  lossFindings,
  recoveryFindings,
  retentionFindings,
  serverVersion,
  versionFindings,
  watchFindings,
} from './findings.ts';

const POLLED = { everyMs: 10_000 };
const NAMED = 30;
const MARKS = { ok: 'online', note: 'unknown', warn: 'stale', bad: 'offline' } as const;
const WORDS = { ok: 'fine', note: 'note', warn: 'warning', bad: 'problem' } as const;
const FIGURES = [
  'vedette_disk_free_bytes',
  'vedette_history_days_until_full',
  'vedette_history_removed_early',
  'vedette_certificate_expires_timestamp_seconds',
];
/** After an upgrade, both versions have samples for some minutes. The value is the time of the newest. */
const QUERY = `{__name__=~"${FIGURES.join('|')}"} or topk by (instance) (1, timestamp(vedette_build_info))`;

function brokersOf(status: Json<'ClusterStatus'>, { data }: AnswerOf<'POST /prometheus/api/v1/query'>): BrokerFacts[] {
  const samples = data.resultType === 'vector' ? data.result : [];
  return status.brokers.map(({ id }) => {
    const own = samples.filter(({ metric }) => metric['instance'] === `vedette/${id}`);
    const [freeBytes, daysUntilFull, removedEarly, endSeconds] = FIGURES.map((name) => {
      const sample = own.find(({ metric }) => metric['__name__'] === name);
      return sample?.value && Number(sample.value[1]);
    });
    return {
      id,
      version: own.find(({ metric }) => metric['version'])?.metric['version'],
      freeBytes,
      daysUntilFull,
      isRemovingEarly: removedEarly === 1,
      certificateEndMs: endSeconds && endSeconds * 1000,
    };
  });
}

/** Each topic has the state of the answers that it needs. */
function createTopics() {
  const status = createRouteAnswer('GET /api/v1/cluster/status', POLLED);
  const upkeep = createRouteAnswer('GET /api/v1/upkeep', POLLED);
  const hosts = createRouteAnswer('GET /api/v1/hosts', POLLED);
  const receivers = createRouteAnswer('GET /api/v1/alerts/receivers', POLLED);
  const rule = createRouteAnswer('GET /api/v1/alerts/rules/{name}', {
    ...POLLED,
    call: () => ({ params: { name: 'receiver-failing' } }),
  });
  const figures = createRouteAnswer('POST /prometheus/api/v1/query', {
    ...POLLED,
    call: () => ({ form: { query: QUERY } }),
    doubt: ({ warnings }) => warnings?.[0],
  });
  const brokers = createMemo(() =>
    mapAnswer(combine({ status: status(), figures: figures() }), (all) => brokersOf(all.status, all.figures)),
  );
  const servers = () => combine({ brokers: brokers(), upkeep: upkeep() });
  const deliveries = () =>
    mapAnswer(combine({ list: alertsAnswer(), rule: rule() }), (all) => ({
      areWatched: !all.rule.rule.off,
      failureOf: (name: string) => failureOfReceiver(name, all.list.alerts)?.text,
    }));
  const topic = <Value,>(
    title: string,
    manual: string,
    answer: () => Answer<Value>,
    find: (value: Value) => Finding[],
  ) => ({
    title,
    manual,
    findings: createMemo(() => mapAnswer(answer(), find)),
  });
  return [
    topic('Version', 'upgrade', servers, (all) => [
      ...versionFindings(all.brokers, all.upkeep),
      ...dashboardFindings(all.upkeep),
    ]),
    topic(
      'Agents',
      'upgrade#dashboards-and-agents',
      () => combine({ servers: servers(), list: hosts() }),
      (all) => agentFindings(serverVersion(all.servers.brokers, all.servers.upkeep), all.list.hosts.filter(isWatched)),
    ),
    topic(
      'Disk',
      'history#disk-space',
      () => combine({ brokers: brokers(), status: status() }),
      (all) => [...diskFindings(all.brokers, all.status), ...lossFindings(all.status)],
    ),
    topic('Retention', 'history', status, retentionFindings),
    topic('Backup', 'backup#every-night', upkeep, (all) => [
      ...backupFindings(all, serverNow()),
      ...recoveryFindings(all),
    ]),
    topic('Certificates', 'security#certificates', servers, (all) =>
      certificateFindings(all.brokers, all.upkeep, serverNow()),
    ),
    topic(
      'Heartbeat',
      'receivers#heartbeats',
      () => combine({ upkeep: upkeep(), list: receivers(), deliveries: deliveries() }),
      (all) => watchFindings(all.upkeep, all.list.receivers, all.deliveries),
    ),
  ];
}

/** Never empty, so that each topic says something. */
function linesOf(answer: Answer<readonly Finding[]>): readonly Finding[] {
  const known = lastValue(answer)?.filter(({ isNone }) => !isNone || answer.state === 'fresh') ?? [];
  return known.length > 0 ? known : [{ tone: 'note', text: answer.state === 'loading' ? 'Loading…' : 'Not known' }];
}

function Line(props: { finding: Finding; isFresh: boolean }) {
  const tone = () => (props.finding.tone === 'ok' && !props.isFresh ? 'note' : props.finding.tone);
  const hostIds = () => props.finding.hostIds ?? [];
  return (
    <li data-tone={tone()}>
      <i class="mark" data-state={MARKS[tone()]} role="img" aria-label={WORDS[tone()]} />
      <div>
        <p>{props.finding.text}</p>
        <p class="muted small">
          {props.finding.detail}{' '}
          <For each={hostIds().slice(0, NAMED)}>{(id) => <a href={link(hostPath(id))}>{hostName(id)}</a>}</For>
          <Show when={hostIds().length > NAMED}>
            and {hostIds().length - NAMED} more. <code>vedette hosts</code> lists all.
          </Show>
        </p>
        <Show when={props.finding.command}>{(text) => <CopyCommand text={text()} />}</Show>
      </div>
    </li>
  );
}

export function Upkeep() {
  const topics = createTopics();
  const all = () => combine(Object.fromEntries(topics.map(({ title, findings }) => [title, findings()])));
  return (
    <>
      <div class="head">
        <h1>Upkeep</h1>
      </div>
      <AnswerNote answer={all()} what="the upkeep" />
      <div class="card upkeep">
        <For each={topics}>
          {({ title, manual, findings }) => (
            <section data-topic={title} data-answer={findings().state}>
              <h2>{title}</h2>
              <ul>
                <Index each={linesOf(findings())}>
                  {(finding) => <Line finding={finding()} isFresh={findings().state === 'fresh'} />}
                </Index>
              </ul>
              <ManualLink page={manual} />
            </section>
          )}
        </For>
      </div>
    </>
  );
}
