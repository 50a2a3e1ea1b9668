// Makes a recording agree with the report of its run: both count from the same moment, and it has the failed expectations.
import type { Recording } from '../../../src/actors/base/inspector/recording.ts';
import { explanationOf, type Report } from './report.ts';

export function matchRecording(recording: Recording, report: Report): Recording {
  const { name, verdict, expectations, noMajority, stoppedShards, startedAt, lastedMs } = report;
  const { transitions, messages } = recording;
  const states = new Map(transitions.filter(({ at }) => at <= startedAt).map((last) => [last.id, last]));
  const atStart = [...states.values()]
    .filter(({ to }) => to !== '')
    .map((last) => ({ ...last, at: startedAt, event: 'seen', from: '' }));
  const failures = expectations
    .filter(({ isMet }) => !isMet)
    .map((one) => ({
      expectation: one.expectation,
      evidence: explanationOf(one),
      at: startedAt + (one.replay?.atMs ?? one.atMs ?? lastedMs),
      ...(one.replay && { machine: one.replay.machine }),
    }));
  const spanOf = (gap: Report['noMajority'][number]) => ({
    from: startedAt + gap.atMs,
    to: startedAt + gap.atMs + gap.lastedMs,
  });
  const ofBrokers = noMajority.map(spanOf);
  // While the majority of all brokers is gone, a band for each shard would only hide that one.
  const ofShards = stoppedShards
    .map((gap) => ({ ...spanOf(gap), group: gap.shard }))
    .filter((gap) => !ofBrokers.some(({ from, to }) => from <= gap.from && gap.to <= to));
  return {
    ...recording,
    title: verdict === 'passed' ? name : `${name} (${verdict})`,
    from: startedAt,
    to: Math.max(recording.to, Math.ceil(startedAt + lastedMs)),
    failures: failures.sort((a, b) => a.at - b.at),
    noMajority: [...ofBrokers, ...ofShards],
    transitions: [...atStart, ...transitions.filter(({ at }) => at > startedAt)],
    messages: messages.filter(({ sentAt }) => sentAt >= startedAt),
  };
}
