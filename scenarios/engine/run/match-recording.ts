// Makes a recording agree with the report of its run: both count from the same moment, and it has the failed expectations.
import type { Recording } from '../../../src/actors/base/inspector/recording.ts';
import type { Report } from './report.ts';

export function matchRecording(recording: Recording, report: Report): Recording {
  const { name, verdict, expectations, noMajority, startedAt, lastedMs } = report;
  const { transitions, messages } = recording;
  const states = new Map(transitions.filter(({ at }) => at <= startedAt).map((last) => [last.id, last]));
  const atStart = [...states.values()]
    .filter(({ to }) => to !== '')
    .map((last) => ({ ...last, at: startedAt, event: 'seen', from: '' }));
  const failures = expectations
    .filter(({ isMet }) => !isMet)
    .map(({ expectation, evidence, atMs = lastedMs }) => ({ expectation, evidence, at: startedAt + atMs }));
  return {
    ...recording,
    title: verdict === 'passed' ? name : `${name} (${verdict})`,
    from: startedAt,
    to: Math.max(recording.to, Math.ceil(startedAt + lastedMs)),
    failures: failures.sort((a, b) => a.at - b.at),
    noMajority: noMajority.map((gap) => ({ from: startedAt + gap.atMs, to: startedAt + gap.atMs + gap.lastedMs })),
    transitions: [...atStart, ...transitions.filter(({ at }) => at > startedAt)],
    messages: messages.filter(({ sentAt }) => sentAt >= startedAt),
  };
}
