// The last lines of an installation: what the agent watches, what it does not, and which rights it has.
import { listSockets } from '../../actors/transports/host/list-sockets.ts';
import { isSystemdRunning, ss } from '../../actors/transports/host/systemd.ts';
import { describeError } from '../../core/base/errors.ts';
import { parseHostName } from '../../core/base/ids.ts';
import { coverageOf } from '../../core/host/services/coverage.ts';
import { SS_ARGUMENTS } from '../../core/host/systemd/port-units.ts';
import { isOn, type Values } from '../common/flags.ts';
import { withShortStep } from '../run/agent/own-list.ts';
import { disksFileOf } from '../run/agent/own-pages.ts';
import { WATCHED_BY_ALL, withWatched } from '../run/agent/watch.ts';
import { coverageText } from '../manage/services/coverage-text.ts';
import { awaitServices, installedAgent } from './installed-agent.ts';
import { DISKS_FILE, unitName } from './paths.ts';
import { isActive } from './systemd.ts';
import { JOURNAL_GROUP, serviceUser } from './unit.ts';

const NO_SS =
  'warning: ss cannot list the ports of units, so a failed unit and its check are two messages. It is in the package iproute2 or iproute.\n';

const listed = (words: readonly string[]): string => words.join(', ').replace(/, (?=[^,]*$)/, ' and ');

/** Says what these flags of an agent mean. */
function choicesText(given: Values): string {
  const values = withWatched(given);
  const added = WATCHED_BY_ALL.filter(({ flag, value }) =>
    value === 'on' ? values.switch(flag) : values.text(flag) === value,
  );
  const missing = WATCHED_BY_ALL.filter((one) => !added.includes(one) && !values.isSet(one.flag));
  const isBasic = given.isSet('watch') && given.text('watch') === 'basic';
  const hasContainers = isOn(values, 'containers');
  const sendsLines = values.switch('journal') || Boolean(values.optional('logs'));
  const watched = [
    'this host',
    'its units',
    isOn(values, 'programs') && 'programs',
    hasContainers && 'containers',
    ...added.map(({ what }) => what),
  ];
  const lines = [
    `The agent watches ${listed(watched.filter((what) => what !== false))}.`,
    missing.length > 0 && `To add ${listed(missing.map(({ what }) => what))}: sudo vedette install agent --watch all`,
    isBasic &&
      added.length > 0 &&
      `--watch basic does not override ${listed(added.map(({ flag, value }) => `--${flag} ${value}`))}.`,
    !sendsLines && 'No text of logs leaves this host. With --journal, alerts have the last lines of what has failed.',
    `Rights: it runs as the user ${serviceUser('agent')}, and changes no server.`,
    sendsLines && `  It has the group ${JOURNAL_GROUP}, and sends log lines.`,
    values.switch('run-checks') && '  It has CAP_NET_RAW, for checks that ping.',
    Boolean(values.optional('scripts')) && '  It and its scripts have CAP_NET_RAW, and may write to /tmp and /var/tmp.',
    hasContainers && '  Once Docker or Podman runs, a relay without a network uses its socket.',
    values.switch('count-logs') &&
      '  A service without a network may read all files. It gives the agent counts of log lines.',
    disksFileOf(values.text('disks')) === DISKS_FILE &&
      '  Once smartctl or LVM is installed, a timer without a network reads the disks as root.',
  ];
  return `${lines.filter((line) => line !== false).join('\n')}\n`;
}

/** For --print. */
export const choicesComment = (values: Values): string => `\n${choicesText(values).replace(/^(?=.)/gm, '# ')}`;

/** Describes the agent that has just been installed. What the host cannot give does not fail the installation. */
export async function watchedText(): Promise<string> {
  const agent = await installedAgent();
  let text = `\n${choicesText(agent)}`;
  if (agent.switch('connections'))
    await listSockets().catch((error: unknown) => (text += `warning: ${describeError(error)}\n`));
  if (!isSystemdRunning() || !isActive(unitName('agent'))) return text;
  if (agent.text('services') !== 'off' && (await ss(SS_ARGUMENTS)) === null) text += NO_SS;
  const services = (await awaitServices(agent))?.map(withShortStep);
  if (services === undefined) return `${text}\nThe agent still looks for services. Later, run: sudo vedette doctor\n`;
  const hostId = parseHostName(agent.text('host-id'), 'host-id');
  return `${text}\n${coverageText(coverageOf([{ hostId, services }])) || 'It has found no service.'}`;
}
