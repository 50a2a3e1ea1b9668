// Answers the questions that a broker asks over an agent's session: about its statecharts, its logs, and services to forget.
import { describeError } from '../../../core/base/errors.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import type { Forgetting } from '../../../core/data/model/host-service.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import { answerOverChannel } from '../../base/inspector/machine-channel.ts';
import type { MachineQuestion } from '../../base/inspector/machine-questions.ts';
import type { SearchLogs } from '../watch/logs/answer-searches.ts';

export interface QuestionPorts {
  readonly clock: Clock;
  readonly inspector: Inspector;
  /** Missing without --logs. */
  readonly searchLogs?: SearchLogs | undefined;
  readonly forgetService?: ((name: string, port: number) => Forgetting) | undefined;
}

const REFUSALS: Readonly<Record<Forgetting, string>> = {
  forgotten: '',
  running: 'it still runs. Remove it first, or give the agent --service NAME:PORT=off',
  unknown: 'its agent does not watch it itself, and lists it only while it runs',
};

function tryToForget({ forgetService }: QuestionPorts, { name, port }: vedette.v1.IForgetQuestion): string {
  try {
    return REFUSALS[forgetService?.(name ?? '', port ?? 0) ?? 'unknown'].replace('NAME:PORT', () => `${name}:${port}`);
  } catch (error) {
    return describeError(error);
  }
}

export const logAccessOf = ({ searchLogs }: QuestionPorts): vedette.v1.LogAccess =>
  searchLogs === undefined ? vedette.v1.LogAccess.LOG_ACCESS_OFF : vedette.v1.LogAccess.LOG_ACCESS_ON;

/** A search ends later, and rows are sent meanwhile. Without --logs, the agent refuses it, whatever the broker sends. */
export function answerQuestion(
  ports: QuestionPorts,
  { machines, logs, forget }: vedette.v1.ReportResponse,
  reply: (answer: vedette.v1.IReportRequest) => void,
): void {
  if (machines) reply({ machines: answerAboutMachines(ports, machines) });
  if (forget) reply({ forget: { number: forget.number ?? 0, refusal: tryToForget(ports, forget) } });
  if (!logs) return;
  const search: SearchLogs = ports.searchLogs ?? (async () => ({ refusal: 'its agent has no --logs' }));
  void search(logs).then((answer) => reply({ logs: { ...answer, number: logs.number ?? 0 } }));
}

function answerAboutMachines(
  { inspector, clock }: QuestionPorts,
  { number = 0, question }: vedette.v1.IMachineQuestion,
): vedette.v1.IMachineAnswer {
  const answer = answerOverChannel(inspector, clock, JSON.parse(question ?? '') as MachineQuestion);
  return { number, answer: JSON.stringify(answer) };
}
