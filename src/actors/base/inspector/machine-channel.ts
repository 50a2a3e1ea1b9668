// Asks processes without an HTTP address about their statecharts, over any channel that carries JSON.
import { VedetteError } from '../../../core/base/errors.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import { type AskMachines, answerMachines, type MachineQuestion } from './machine-questions.ts';

/** `unknown` is the error message if there is no such statechart or question. */
type ChannelAnswer = { readonly answer: unknown } | { readonly unknown: string };

export const isMachineQuestion = (question: unknown): question is MachineQuestion =>
  typeof question === 'object' && question !== null && 'about' in question;

export function answerOverChannel(inspector: Inspector, clock: Clock, question: MachineQuestion): ChannelAnswer {
  try {
    return { answer: answerMachines(inspector, clock, question) };
  } catch (error) {
    if (error instanceof VedetteError) return { unknown: error.message };
    throw error;
  }
}

export function askOverChannel(channel: (question: MachineQuestion) => Promise<unknown>): AskMachines {
  return async (question) => {
    const answer = (await channel(question)) as ChannelAnswer;
    if ('answer' in answer) return answer.answer;
    throw new VedetteError('NOT_FOUND', answer.unknown);
  };
}
