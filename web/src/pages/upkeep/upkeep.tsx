// The page "Upkeep": versions, disks, backups and certificates of vedette itself.
import { For, Index, Show } from 'solid-js';
import { Notice } from '../../parts/problem.tsx';
import './upkeep.css';
import { hostPath, link } from '../../frame/address.ts';
import { type AnswerOf, type Json, messageOf, request } from '../../parts/api.ts';
import { CopyCommand } from '../../parts/copy-command.tsx';
import { timeOfDay } from '../../parts/format.ts';
import { ManualLink } from '../../parts/manual-link.tsx';
import { createPolled } from '../../parts/polled.ts';
import { hostName } from '../../store/host.ts';
import { serverNow } from '../../stream/connection.ts';
import { isWatched } from '../overview/watched.ts';
import {
  agentFindings,
  backupFindings,
  type BrokerFacts,
  certificateFindings,
  diskFindings,
  type Finding,
  lossFindings,
  recoveryFindings,
  retentionFindings,
  serverVersion,
  versionFindings,
  watchFindings,
} from './findings.ts';

const EVERY_MS = 10_000;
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
      return sample && Number(sample.value[1]);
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

async function ask() {
  const [status, upkeep, hosts, receivers, figures] = await Promise.all([
    request('GET /api/v1/cluster/status'),
    request('GET /api/v1/upkeep'),
    request('GET /api/v1/hosts'),
    request('GET /api/v1/alerts/receivers'),
    request('POST /prometheus/api/v1/query', { form: { query: QUERY } }),
  ]);
  const brokers = brokersOf(status, figures);
  const version = serverVersion(brokers, upkeep);
  const nowMs = serverNow();
  const topic = (title: string, manual: string, findings: Finding[]) => ({ title, manual, findings });
  return {
    lacking: upkeep.incompleteReason || hosts.reason || receivers.incompleteReason || figures.warnings?.[0],
    topics: [
      topic('Version', 'upgrade', versionFindings(brokers, upkeep)),
      topic('Agents', 'upgrade#dashboards-and-agents', agentFindings(version, hosts.hosts.filter(isWatched))),
      topic('Disk', 'history#disk-space', [...diskFindings(brokers, status), ...lossFindings(status)]),
      topic('Retention', 'history', retentionFindings(status)),
      topic('Backup', 'backup#every-night', [...backupFindings(upkeep, nowMs), ...recoveryFindings(upkeep)]),
      topic('Certificates', 'security#certificates', certificateFindings(brokers, upkeep, nowMs)),
      topic('Heartbeat', 'receivers#heartbeats', watchFindings(upkeep, receivers.receivers)),
    ],
  };
}

function Line(props: { finding: Finding }) {
  const hostIds = () => props.finding.hostIds ?? [];
  return (
    <li data-tone={props.finding.tone}>
      <i class="mark" data-state={MARKS[props.finding.tone]} role="img" aria-label={WORDS[props.finding.tone]} />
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
  const { answer, error, loadedMs } = createPolled(ask, () => EVERY_MS);
  function problem(): string {
    const asOf = loadedMs();
    if (error() === null) return answer()?.lacking ? `This page may be incomplete: ${answer()?.lacking}.` : '';
    return `The upkeep cannot be read: ${messageOf(error())}.${asOf === null ? '' : ` This is as of ${timeOfDay(asOf)}.`}`;
  }
  return (
    <>
      <div class="head">
        <h1>Upkeep</h1>
      </div>
      <Notice text={problem()} />
      <Show when={answer()} fallback={<p class="muted">Asking the brokers …</p>}>
        <div class="card upkeep">
          <Index each={answer()?.topics}>
            {(topic) => (
              <section data-topic={topic().title}>
                <h2>{topic().title}</h2>
                <ul>
                  <Index each={topic().findings}>{(finding) => <Line finding={finding()} />}</Index>
                </ul>
                <ManualLink page={topic().manual} />
              </section>
            )}
          </Index>
        </div>
      </Show>
    </>
  );
}
