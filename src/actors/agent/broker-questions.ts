// Answers the questions that a broker asks over an agent's session: about its statecharts, for the inspector, and searches of its logs.
import { vedette } from '../../core/proto.ts';
import type { Clock } from '../../streams/clock.ts';
import type { Inspector } from '../../streams/inspector.ts';
import { answerOverChannel } from '../inspector/machine-channel.ts';
import type { MachineQuestion } from '../inspector/machine-questions.ts';
import type { SearchLogs } from './logs/answer-searches.ts';

export interface QuestionPorts {
  readonly clock: Clock;
  readonly inspector: Inspector;
  /** Missing without --logs. */
  readonly searchLogs?: SearchLogs | undefined;
}

export const logAccessOf = ({ searchLogs }: QuestionPorts): vedette.v1.LogAccess =>
  searchLogs === undefined ? vedette.v1.LogAccess.LOG_ACCESS_OFF : vedette.v1.LogAccess.LOG_ACCESS_ON;

/** A search ends later, and rows are sent meanwhile. Without --logs, the agent refuses it, whatever the broker sends. */
export function answerQuestion(
  ports: QuestionPorts,
  { machines, logs }: vedette.v1.ReportResponse,
  reply: (answer: vedette.v1.IReportRequest) => void,
): void {
  if (machines) reply({ machines: answerAboutMachines(ports, machines) });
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
