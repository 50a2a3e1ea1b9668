// The text output of `vedette cluster`.
import type { ClusterStatus, ConfigAnswer, NodeStatus } from '../../../actors/base/api/admin-service.ts';
import { configKeys } from '../../../actors/cluster/control/cluster-config.ts';
import { expiryText } from '../../../actors/transports/certificates.ts';
import { gapsTexts, isComplete } from '../../../core/data/history/gaps.ts';
import { limits } from '../../../core/base/limits.ts';
import { shortList } from '../../../core/base/text/units.ts';
import { overloadText } from '../../common/print/overload-text.ts';
import { paintFor, type Style } from '../../common/print/paint.ts';
import { HOLD_ADVICE, HOLD_TEXT } from '../../../core/features/upkeep/recovery.ts';
import { cell, table } from '../../common/print/table.ts';

const paint = paintFor(process.stdout);

const LINK_STYLES: Readonly<Record<string, Style>> = { up: 'green', suspect: 'yellow', down: 'red' };
const styleOf = (state: string): Style => LINK_STYLES[state] ?? 'yellow';

export function statusScreen(status: ClusterStatus): string {
  const { clusterId, term, leader, brokers, shards, storage, ringVersion } = status;
  const head = [
    `cluster ${paint('bold', clusterId ?? 'not founded yet')}`,
    `leader ${leader === null ? paint('red', 'none') : paint('bold', leader)}`,
    `term ${term}`,
    `storage ${storage.kind} ${storage.state === 'ready' ? storage.state : paint('yellow', `${storage.state} (${storage.reason})`)}`,
    `ring ${ringVersion}`,
    `new formats ${status.formats?.pending.length === 0 ? 'on' : 'off'}`,
  ].join('   ');
  const rows = brokers.map(({ id, state, role, membership, grpc, http, zone }) => [
    cell(id),
    cell(state, styleOf(state)),
    cell(role, role === 'leader' ? 'bold' : undefined),
    cell(membership, membership === 'member' ? undefined : 'yellow'),
    cell(shards.filter((shard) => shard.leader === id).length),
    cell(shards.filter(({ replicas }) => replicas.includes(id)).length),
    cell(grpc),
    cell(http || '–'),
    cell(zone || '–'),
  ]);
  const titles = ['broker', 'link', 'control', 'membership', 'leads', 'replicas', 'gRPC', 'HTTP', 'zone'];
  return `${head}\n\n${table(titles, rows)}\n${shardsLine(shards)}${holdLine(status)}${overloadLine(status)}${clocksLine(status)}${movesLine(shards)}${fullDisksLine(status)}${repairLines(brokers)}${historyLines(status)}${formatsLine(status)}${expiryLine(status)}`;
}

function holdLine({ isHeld }: ClusterStatus): string {
  return isHeld ? paint('yellow', `${HOLD_TEXT}. ${HOLD_ADVICE}\n`) : '';
}

function clocksLine({ doubtedClocks = [] }: ClusterStatus): string {
  if (doubtedClocks.length === 0) return '';
  return paint('yellow', `check the clock of ${doubtedClocks.join(', ')}: if it is wrong, set it within a day\n`);
}

function overloadLine({ overloaded = [] }: ClusterStatus): string {
  return overloaded.length === 0 ? '' : paint('yellow', `${overloadText(overloaded)}\n`);
}

function formatsLine({ formats }: ClusterStatus): string {
  if (formats === undefined || formats.obstacles.length === 0) return '';
  const { enabled, pending, obstacles } = formats;
  const inUse = enabled.length === 0 ? '' : `formats in use: ${enabled.join(', ')}\n`;
  return `${inUse}${paint('yellow', `new formats (${pending.join(', ')}) are off: ${obstacles.join('; ')}\n`)}`;
}

function fullDisksLine({ fullDisks = [] }: ClusterStatus): string {
  if (fullDisks.length === 0) return '';
  const names = fullDisks.join(', ');
  return paint(
    'yellow',
    `the disk is full or read-only (${names}): such a broker hands over what it leads; its log has the cause\n`,
  );
}

function historyLines({ missingHistory = [] }: ClusterStatus): string {
  return missingHistory
    .flatMap((gaps) =>
      gapsTexts(gaps.broker, gaps).map((text) => paint(isComplete(gaps) ? 'dim' : 'yellow', `${text}\n`)),
    )
    .join('');
}

function expiryLine({ certificateExpiresMs = Number.POSITIVE_INFINITY }: ClusterStatus): string {
  const left = certificateExpiresMs - Date.now();
  if (left > limits.certificates.warnBeforeMs) return '';
  return paint('yellow', `the certificate of the brokers ${expiryText(left)}: run "vedette certs init" again\n`);
}

/** Brokers whose disk was lost or damaged, while it is being repaired. */
function repairLines(brokers: ClusterStatus['brokers']): string {
  return brokers
    .filter(({ storageUncertain }) => storageUncertain.length > 0)
    .map(({ id, storageUncertain: groups }) => {
      const named = shortList(groups, NAMED_MAX);
      return paint(
        'yellow',
        `the disk of ${id} was lost or damaged, or is an old copy; it does not vote in ${groups.length} groups until they are repaired: ${named}\n`,
      );
    })
    .join('');
}

const NAMED_MAX = 8;

function shardsLine(shards: ClusterStatus['shards']): string {
  const leaderless = shards.filter((shard) => shard.leader === null).map(({ id }) => id);
  if (leaderless.length === 0) return `${shards.length} shards, all with a leader\n`;
  const named = shortList(leaderless, NAMED_MAX);
  return `${shards.length} shards, ${paint('red', `${leaderless.length} without a leader`)}: ${named}\n`;
}

function movesLine(shards: ClusterStatus['shards']): string {
  const moving = shards.filter((shard) => shard.moving !== undefined);
  if (moving.length === 0) return '';
  const fetching = moving.reduce((sum, shard) => sum + (shard.moving?.fetching.length ?? 0), 0);
  const named = moving.map(({ id, moving: move }) => `${id} ${move?.from.join(' ')} → ${move?.to.join(' ')}`.trim());
  return `${paint('yellow', `${moving.length} moving`)}, ${fetching} fetching data: ${shortList(named, NAMED_MAX)}\n`;
}

export function nodesTable(nodes: readonly NodeStatus[]): string {
  const rows = nodes.map(({ id, state, role, membership, leads, replicas, grpc, http }) => [
    cell(id),
    cell(state, styleOf(state)),
    cell(role),
    cell(membership, membership === 'member' ? undefined : 'yellow'),
    cell(grpc),
    cell(http || '–'),
    cell(replicas.length),
    cell(leads.length === 0 ? '–' : leads.join(' ')),
  ]);
  return table(['broker', 'link', 'control', 'membership', 'gRPC', 'HTTP', 'replicas', 'leads shards'], rows);
}

/** @param keys the keys to show; all if empty. */
export function configTable({ version, config }: ConfigAnswer, keys: readonly string[]): string {
  const rows = configKeys
    .filter(({ key }) => keys.length === 0 || keys.includes(key))
    .map(({ key, description, defaultValue }) => {
      const value = config[key] ?? defaultValue;
      return [
        cell(key),
        cell(value, value === defaultValue ? undefined : 'bold'),
        cell(defaultValue, 'dim'),
        cell(description, 'dim'),
      ];
    });
  return `version ${version}\n\n${table(['key', 'value', 'default', 'description'], rows)}`;
}
