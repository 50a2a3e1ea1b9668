// The lines that the alert about a container gets: from its log, and what the engine says about its start or its health check.
import { limits } from '../../base/limits.ts';
import { fieldOf } from '../../base/text/loose-json.ts';
import { chooseLines } from '../log-lines/choose-lines.ts';
import { type Line, plainLine } from '../log-lines/lines.ts';
import { createLogParser } from '../log-search/container-log.ts';
import type { Container } from './container.ts';
import { parseContainer, timeOf } from './docker-api.ts';

function parseLog(bytes: Uint8Array): Line[] {
  const parser = createLogParser('');
  return [...parser.add(bytes), ...parser.end()].slice(-limits.containers.logLines);
}

/** @param inspected the engine's description of the container. @param log with a time in each line. @throws VedetteError UNAVAILABLE */
export function lastLinesOf(inspected: unknown, log: Uint8Array): Line[] {
  const container = parseContainer(inspected, false);
  const { health, cannotStart, createdMs, finishedMs } = container;
  const checks = fieldOf(inspected, 'State', 'Health', 'Log');
  const check: unknown = Array.isArray(checks) ? checks.at(-1) : undefined;
  const said = (atMs: number, subject: string, text: unknown) =>
    typeof text === 'string' ? [{ atMs, text: `${subject}: ${text.trim() || '(no output)'}` }] : [];
  if (cannotStart)
    return said(finishedMs || createdMs, 'cannot start', fieldOf(inspected, 'State', 'Error')).map(plainLine);
  const remarks =
    health === 'unhealthy' ? said(timeOf(fieldOf(check, 'End')), 'health check', fieldOf(check, 'Output')) : [];
  return chooseLastLines(container, container.logsToJournal ? [] : parseLog(log), remarks);
}

/** @param remarks what the engine says about the container. */
export function chooseLastLines(
  { restarts, startedMs }: Container,
  log: readonly Line[],
  remarks: readonly Line[],
): Line[] {
  // A program may print before the engine notes its start. In a loop, the newest run may have printed nothing yet.
  const fromMs = restarts > 0 ? 0 : startedMs - 1_000;
  const lines = [...log.filter(({ atMs, text }) => atMs >= fromMs && text.trim() !== ''), ...remarks];
  return chooseLines(lines.map((line) => ({ ...plainLine(line), isOfSystemd: false, isError: false })));
}
