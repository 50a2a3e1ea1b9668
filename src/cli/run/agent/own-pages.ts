// The flags --scripts and --disks. Each is one more page for the scraper, and its code is loaded only when it is used.
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { AgentScraper } from '../../../actors/agent/agent.ts';
import { ANY_BOOT, counterFileAt } from '../../../actors/agent/watch/host/counter-file.ts';
import type { ScraperPorts } from '../../../actors/agent/watch/scrape/scraper.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { DISKS_FILE } from '../../install/paths.ts';
import type { Flags, Values } from '../../common/flags.ts';
import { fail } from '../../common/process/process.ts';

export const ownPagesFlags: Flags = {
  scripts: { value: 'FILE', help: "run the commands in this file as Nagios's plugins, and alert when they fail" },
  disks: {
    value: 'on|off|FILE',
    default: 'on',
    help: 'report SMART and thin pools from the file of `vedette read-disks`; `install` adds a timer for that',
  },
};

/** The file that the value of --disks names, or null. */
export const disksFileOf = (value = 'on', root = ''): string | null =>
  /^(?:off|false)$/i.test(value) ? null : /^(?:on|true)$/i.test(value) ? root + DISKS_FILE : resolve(value);

interface Ports {
  readonly clock: Clock;
  readonly warn: (message: string) => void;
  /** The agent's data directory. */
  readonly directory: string;
  readonly mayWrite: () => boolean;
}

const SCRIPTS_JOB = 'scripts';
const DISKS_JOB = 'vedette-disks';
const NO_COUNTS = { sampledRows: 0, queuedRows: 0, droppedRows: 0, ackedRows: 0, rejectedFrames: 0 };

/** The timer writes its file only once the host has something to report. @param load resolves to the step that follows. */
function whenFileExists(path: string | null, clock: Clock, load: (path: string) => Promise<() => void>): Timer {
  if (path === null) return { cancel() {} };
  let isCancelled = false;
  const look = () => {
    if (!existsSync(path)) return;
    timer.cancel();
    load(path).then((go) => isCancelled || go(), fail);
  };
  const timer = repeat(clock, limits.disks.pageEveryMs, look);
  look();
  return {
    cancel() {
      isCancelled = true;
      timer.cancel();
    },
  };
}

/** @param targets those of --scrape. @throws VedetteError INVALID_ARGUMENT */
export async function ownPagesOf(values: Values, targets: readonly { readonly job: string }[]) {
  const path = values.optional('scripts') ?? '';
  if (path !== '' && targets.some(({ job }) => job === SCRIPTS_JOB))
    throw invalidArgument('scrape', '--scripts uses the name scripts; give the service of --scrape another one');
  // `vedette install` turns the switch on, although nobody has set it.
  const checking = values.isSet('check') ? 'check' : 'install';
  const purpose = values.switch('check') ? checking : 'run';
  const startScripts = path === '' ? null : (await import('./scripts.ts')).loadScripts(path, purpose);
  const disks = values.text('disks');
  if (disksFileOf(disks) === resolve(disks) && !disks.includes('/'))
    throw invalidArgument('disks', `--disks must be on, off, or a path with a slash, not ${JSON.stringify(disks)}`);
  const disksFile = disksFileOf(disks, values.optional('host-root'));
  const targetsPath = `${values.text('data')}/targets`;
  // The scraper ends the targets of the last run.
  const hadTargets = counterFileAt(targetsPath).load(ANY_BOOT).includes('{');
  return {
    needScraper: startScripts !== null || hadTargets,

    portsOfScraper: ({
      clock,
      warn,
      directory,
      mayWrite,
    }: Ports): Pick<ScraperPorts, 'startPages' | 'targetsFile'> => ({
      targetsFile: counterFileAt(targetsPath, { mayWrite }),
      startPages(add) {
        const scripts = startScripts?.({ clock, warn, file: counterFileAt(`${directory}/scripts`, { mayWrite }) });
        if (scripts !== undefined) add({ ...scripts, job: SCRIPTS_JOB });
        const waiting = whenFileExists(disksFile, clock, async (file) => {
          const { disksPage } = await import('../../../actors/agent/watch/disks/disks-page.ts');
          return () => add({ ...disksPage(file, clock), job: DISKS_JOB });
        });
        return () => {
          waiting.cancel();
          scripts?.stop();
        };
      },
    }),

    /** Starts the scraper. If its code is not `loaded`, because there is nothing else to scrape, it waits for the file of the disks. */
    scraper<Code>(
      clock: Clock,
      loaded: Code | null,
      load: () => Promise<Code>,
      start: (code: Code) => AgentScraper,
    ): AgentScraper {
      if (loaded !== null) return start(loaded);
      let scraper: AgentScraper | undefined;
      const waiting = whenFileExists(disksFile, clock, () => load().then((code) => () => (scraper = start(code))));
      return {
        get counts() {
          return scraper?.counts ?? NO_COUNTS;
        },
        queueLoss: () => scraper?.queueLoss?.(),
        losses: () => scraper?.losses?.() ?? [],
        stop() {
          waiting.cancel();
          scraper?.stop();
        },
      };
    },
  };
}
