// `vedette services connect`: creates what the installed agent needs to read the figures of this host's servers.
//
// Invariants
//   1. Nothing changes without a yes, at a terminal or by --yes.
//   2. It runs as root, so it finds the servers itself. The agent's list only says which of them to look at; its texts are printed, and never run.
//   3. Only the agent's user writes to the agent's directory.
import { existsSync } from 'node:fs';
import { isatty } from 'node:tty';
import { KNOWN_SERVICES } from '../../../actors/agent/watch/services/known-services.ts';
import { readListeners, scanHost } from '../../../actors/agent/watch/services/scan-host.ts';
import { isSystemdRunning } from '../../../actors/transports/host/systemd.ts';
import { describeError, invalidArgument, unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { HostService } from '../../../core/data/model/host-service.ts';
import { parseServiceSettings } from '../../../core/host/services/settings.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import { createPace } from '../../../streams/run-work.ts';
import type { Values } from '../../common/flags.ts';
import type { CONNECTABLE } from '../../run/agent/own-list.ts';
import { jsonLine, printable } from '../../common/print/printable.ts';
import { awaitServices, installedAgent } from '../../install/installed-agent.ts';
import { configFile, unitName } from '../../install/paths.ts';
import { checkRoot } from '../../install/roles.ts';
import { isActive } from '../../install/systemd.ts';
import { serviceUser } from '../../install/unit.ts';
import { planMysql, planPostgresql, planRedis } from './connect-databases.ts';
import { planNginx } from './connect-nginx.ts';
import { type Agent, ask, type Planner, runAs, type Step } from './connect-step.ts';

const PLANNERS: ReadonlyMap<string, Planner> = new Map<(typeof CONNECTABLE)[number], Planner>([
  ['postgresql', planPostgresql],
  ['mysql', planMysql],
  ['redis', planRedis],
  ['nginx', planNginx],
]);
/** The agent needs a look at the host, and then a reading. */
const READ_MS = 60_000;

type Say = (line: string) => void;

interface Outcome {
  service: HostService;
  step?: Step | null;
  isDone?: boolean;
  problem?: string;
}

const nameOf = ({ name, port }: HostService): string => printable(port === 0 ? name : `${name}:${port}`);
const isRead = ({ state, down }: HostService): boolean => state === 'read' && !down;
const indented = (text: string): string => text.replace(/^/gm, '    ');

async function readingAgent(): Promise<Values> {
  checkRoot();
  const refuse = (message: string) => new VedetteError('FAILED_PRECONDITION', message);
  if (!existsSync(configFile('agent')))
    throw refuse(
      'no agent is installed on this host. For one that you start yourself, "vedette services" has the steps',
    );
  const flags = await installedAgent();
  if (flags.text('services') === 'auto') return flags;
  throw refuse('the agent connects to no service. First run: sudo vedette install agent --services auto');
}

/** @param words each is NAME or NAME:PORT. */
function chosen(all: readonly HostService[], words: readonly string[]): readonly HostService[] {
  const named = words.flatMap((word) => {
    const some = all.filter((service) => [service.name, nameOf(service)].includes(word));
    if (some.length > 0) return some;
    const found = all.map(nameOf).join(', ') || 'no service';
    throw invalidArgument('words', `there is no ${JSON.stringify(word)} on this host; the agent has found ${found}`);
  });
  return words.length === 0 ? all : [...new Set(named)];
}

/** Prints the step, if there is one. */
async function plan(service: HostService, flags: Values, agent: Agent, say: Say): Promise<Step | null> {
  const planner = PLANNERS.get(service.name);
  if (planner === undefined || service.state === 'read') return null;
  const found = await scanHost('', KNOWN_SERVICES, readListeners(''), createPace(createRealClock()));
  const servers = found.filter(({ known, port }) => known.name === service.name && port === service.port);
  // Any user can start a server that claims a port, but only one listens on it.
  const server = servers.find(({ lacksPort }) => !lacksPort) ?? servers[0];
  if (server === undefined) throw new Error('it does not run on this host');
  if (server.runsIn.container !== undefined) throw new Error('it runs in a container');
  const hasSettings = parseServiceSettings(flags.optional('service') ?? '', KNOWN_SERVICES, () => true).some(
    ({ name, port }) => name === service.name && (port === null ? server.known.ports : [port]).includes(server.port),
  );
  if (hasSettings) throw new Error('--service gives it settings of its own');
  const step = await planner(server, agent);
  const owner = server.owner === undefined ? '' : `, of the user ${server.owner}`;
  if (step !== null)
    say([`${nameOf(service)}${owner}: this would ${step.what}`, ...step.lines.map(indented)].join('\n'));
  return step;
}

async function awaitReadings(done: readonly Outcome[], flags: Values, { user, directory }: Agent): Promise<void> {
  // The agent then tries again at once.
  runAs(user, ['touch', '-c', directory]);
  const outcomeOf = (service: HostService) => done.find((one) => nameOf(one.service) === nameOf(service));
  const isSettled = (service: HostService): boolean => isRead(service) || outcomeOf(service) === undefined;
  for (const service of (await awaitServices(flags, isSettled, READ_MS)) ?? []) {
    const outcome = outcomeOf(service);
    if (outcome !== undefined) outcome.service = service;
  }
}

function outcomeText({ service, step, isDone, problem }: Outcome): string {
  const name = nameOf(service);
  if (isRead(service)) return `${name}: the agent reads it${isDone ? ' now' : ''}.`;
  if (step && problem !== undefined) return `${name}: failed: ${problem}`;
  if (step && !isDone) return `${name}: nothing was changed.`;
  const lines = [
    `${name}: ${isDone ? 'done, but ' : ''}the agent does not read its figures. ${printable(service.reason ?? '')}`,
    problem && `  This command cannot help: ${problem}`,
    service.remedy && `  The agent names this step; read it before you use it:\n${indented(service.remedy)}`,
  ];
  return lines.filter(Boolean).join('\n');
}

const outcomeJson = ({ service, step, isDone = false, problem }: Outcome) => ({
  ...service,
  change: step ? { what: step.what, lines: step.lines, done: isDone } : null,
  problem: problem ?? null,
});

/** Returns 1 if a step has failed, has not helped, or could not be asked about. */
export async function connect(values: Values, words: readonly string[]): Promise<number> {
  const flags = await readingAgent();
  const agent: Agent = { user: serviceUser('agent'), directory: `${flags.text('data')}/services` };
  const say: Say = (line) => void (values.switch('json') ? process.stderr : process.stdout).write(`${line}\n`);
  const isDry = values.switch('dry-run');
  const mayChange = !isDry && (values.switch('yes') || isatty(0));
  const services = isSystemdRunning() && !isActive(unitName('agent')) ? null : await awaitServices(flags);
  if (services === null) throw unavailable('the agent does not run. Start it with: sudo vedette install agent');
  const outcomes: Outcome[] = chosen(services, words).map((service) => ({ service }));
  // Each step is planned after the one before it is done, which may have taken a port.
  for (const outcome of outcomes)
    try {
      outcome.step = await plan(outcome.service, flags, agent, say);
      if (outcome.step === null || !mayChange) continue;
      if (!values.switch('yes') && !/^y(?:es)?$/i.test(ask('Do it? [y/N] ', false).trim())) continue;
      await outcome.step.carryOut();
      outcome.isDone = true;
    } catch (error) {
      outcome.problem = describeError(error);
    }
  const done = outcomes.filter(({ isDone }) => isDone);
  if (done.length > 0) {
    say('waiting for the agent …');
    await awaitReadings(done, flags, agent);
  }
  const hasSteps = outcomes.some(({ step }) => step);
  const text = outcomes.map(outcomeText).join('\n') || 'The agent has found no service on this host.';
  if (values.switch('json')) process.stdout.write(jsonLine({ services: outcomes.map(outcomeJson) }));
  else say(hasSteps ? `\n${text}` : text);
  const isUnasked = hasSteps && !isDry && !mayChange;
  if (isUnasked) say('There is no terminal to ask at. To make these changes, add --yes.');
  const hasFailed = outcomes.some(
    ({ service, isDone, problem }) => problem !== undefined || (isDone && !isRead(service)),
  );
  return isUnasked || hasFailed ? 1 : 0;
}
