// Finds out what the start of `vedette up` waits for. There is no deadline: a busy machine may need minutes.
import type { Json } from '../../../actors/base/api/table/json.ts';
import type { ChildView } from '../../../actors/base/processes/supervisor.ts';
import { filesText } from '../../../core/data/history/gaps.ts';
import { limits } from '../../../core/base/limits.ts';
import { ageText, shortList } from '../../../core/base/text/units.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { poll, type Polling } from '../../../streams/time/poll.ts';

export interface WaitPorts {
  readonly clock: Clock;
  readonly children: () => readonly Pick<ChildView, 'name' | 'state'>[];
  readonly brokerHttp: ReadonlyMap<string, string>;
  /** Null unless the broker answers. */
  readonly figuresAt: (address: string) => Promise<Pick<Json<'BrokerFigures'>, 'ackedRows'> | null>;
  /** The history files of an earlier release that the brokers convert before they listen. */
  readonly filesToConvert: () => number;
  /** True once the address of the dashboard is printed. */
  readonly isReady: () => boolean;
  /** Gets a line such as `waiting for the election (5 s) …`, and null when the start is over. */
  readonly show: (line: string | null) => void;
}

const LOOK_EVERY_MS = 1_000;
const { sayAfterMs, sayAgainMs } = limits.commands;

/** A quick start shows nothing. A slow one gets a line when it waits for something else, and otherwise every few seconds. */
export function watchStart(ports: WaitPorts): Polling {
  const { clock, children, brokerHttp, figuresAt, filesToConvert, isReady, show } = ports;
  const began = clock.monotonic();
  const listening = new Set<string>();
  let hasRows = false;
  let wasReady = false;
  let shown = { what: '', at: began };

  async function look([id, address]: readonly [string, string]): Promise<void> {
    const figures = await figuresAt(address);
    if (figures === null) return;
    listening.add(id);
    hasRows ||= figures.ackedRows > 0;
  }

  function findWait(): string | null {
    if (isReady()) return hasRows ? null : 'the first row';
    const late = children().filter(({ state }) => state !== 'ready' && state !== 'stopped');
    // A broker that listens is ready when all its groups have leaders.
    const down = late.filter(({ name, state }) => state !== 'starting' || !listening.has(name)).map(({ name }) => name);
    const files = down.some((name) => brokerHttp.has(name)) ? filesToConvert() : 0;
    if (files > 0) return `the conversion of ${filesText(files)}`;
    if (down.length > 0) return `${shortList(down, 6)} to start`;
    return late.length > 0 ? 'the election of leaders' : 'the dashboard to reach a broker';
  }

  const polling = poll(clock, { pauseMs: () => LOOK_EVERY_MS, first: sayAfterMs }, async (signal) => {
    await Promise.all([...brokerHttp].map(look));
    if (signal.aborted) return;
    const what = findWait();
    if (what === null) {
      polling.stop();
      return show(null);
    }
    const now = clock.monotonic();
    // The first row is expected only from now on.
    if (isReady() && !wasReady) shown = { what: '', at: now };
    wasReady = isReady();
    if (now - shown.at < (what === shown.what ? sayAgainMs : sayAfterMs)) return;
    shown = { what, at: now };
    show(`waiting for ${what} (${ageText(now - began)}) …`);
  });
  return polling;
}
