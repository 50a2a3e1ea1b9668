// Encodes the heartbeats between brokers. Lists are packed numbers, because a heartbeat is sent twenty times a second.
import { groupFromNumber, groupNumber } from '../../../core/base/ids.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { BrokerHeartbeat, LogMark } from '../../../streams/envelope.ts';

export const encodeMark = (mark: LogMark): vedette.v1.ILogMark => ({ ...mark, groups: mark.groups.map(groupNumber) });

export const decodeMark = ({ run, id, batches, groups }: vedette.v1.ILogMark): LogMark => ({
  run: run ?? 0,
  id: id ?? 0,
  batches: batches ?? 0,
  groups: (groups ?? []).map(groupFromNumber),
});

export function encodeBrokerHeartbeat({
  runId,
  seq,
  version,
  ledGroups,
  commits,
  isFull,
  isUnfit,
  restMs,
  mark,
  ack,
}: BrokerHeartbeat): vedette.v1.IBrokerHeartbeat {
  return {
    session: runId,
    seq,
    version,
    listed: ledGroups !== null,
    groups: (ledGroups ?? []).map(({ group }) => groupNumber(group)),
    terms: (ledGroups ?? []).map(({ term }) => term),
    commits: [...commits],
    ...(isFull === true ? { full: true } : {}),
    ...(isUnfit === true ? { unfit: true } : {}),
    ...(restMs ? { restMs } : {}),
    ...(mark ? { mark: encodeMark(mark) } : {}),
    heard:
      ack === null
        ? null
        : {
            session: ack.runId,
            seq: ack.seq,
            version: ack.version,
            refused: ack.refused.map(groupNumber),
            heldMs: ack.heldMs ?? null,
          },
  };
}

export function decodeBrokerHeartbeat(heartbeat: vedette.v1.IBrokerHeartbeat): BrokerHeartbeat {
  const { session, seq, version, listed, groups, terms, commits, full, unfit, restMs, mark, heard } = heartbeat;
  return {
    kind: 'brokerHeartbeat',
    runId: session ?? 0,
    seq: seq ?? 0,
    version: version ?? 0,
    ledGroups:
      listed === true
        ? (groups ?? []).map((group, at) => ({ group: groupFromNumber(group), term: terms?.[at] ?? 0 }))
        : null,
    commits: commits ?? [],
    ...(full === true ? { isFull: true } : {}),
    ...(unfit === true ? { isUnfit: true } : {}),
    ...(restMs ? { restMs } : {}),
    ...(mark ? { mark: decodeMark(mark) } : {}),
    ack: heard
      ? {
          runId: heard.session ?? 0,
          seq: heard.seq ?? 0,
          version: heard.version ?? 0,
          refused: (heard.refused ?? []).map(groupFromNumber),
          ...(heard.heldMs ? { heldMs: heard.heldMs } : {}),
        }
      : null,
  };
}
