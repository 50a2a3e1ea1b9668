// The output of `vedette up`: a screen that is redrawn in place on a terminal, and plain lines otherwise.
import type { ChildView } from '../../../actors/base/processes/supervisor.ts';
import { fixed } from '../../../core/base/text/rounding.ts';
import { ageText, countText } from '../../../core/base/text/units.ts';
import { drawInPlace } from '../../common/print/in-place.ts';
import { say } from '../../common/process/log.ts';
import { overloadText } from '../../common/print/overload-text.ts';
import { type Paint, paintFor } from '../../common/print/paint.ts';
import { clusterFigures, type Figures, noFigures, type TroubleScreen } from './up-figures.ts';

export interface Screen extends TroubleScreen {
  /** Called when all processes are ready. Text that is printed after this call stays above the screen. */
  ready(): void;
  /** Says what the start waits for; null when it is over. */
  waiting(line: string | null): void;
  close(): void;
}

export interface ScreenPorts {
  readonly children: () => readonly ChildView[];
  /** The addresses to show for each child. */
  readonly places: ReadonlyMap<string, string>;
  readonly dashboard: string;
  readonly brokerHttp: ReadonlyMap<string, string>;
  /** The number of replicas of each shard. */
  readonly replicas: number;
  readonly logs: string;
}

const POLL_EVERY_MS = 1_000;
const DRAW_EVERY_MS = 500;
const NEWS_KEPT = 6;

export function openScreen(ports: ScreenPorts): Screen {
  return process.stdout.isTTY ? terminalScreen(ports, process.stdout) : plainScreen(ports);
}

function plainScreen({ dashboard }: ScreenPorts): Screen {
  let wasOverloaded = false;
  return {
    say,
    overloaded(brokers) {
      if (brokers.length > 0 === wasOverloaded) return;
      wasOverloaded = !wasOverloaded;
      say(wasOverloaded ? overloadText(brokers) : 'the brokers are no longer overloaded');
    },
    ready: () => say(`watch and break it: http://${dashboard}/map`),
    waiting(line) {
      if (line !== null) say(line);
    },
    close: () => {},
  };
}

function terminalScreen(ports: ScreenPorts, out: NodeJS.WriteStream): Screen {
  const paint = paintFor(out);
  const readFigures = clusterFigures(() => inCluster(ports), ports.replicas);
  const messages: string[] = [];
  const drawing = drawInPlace(out);
  let figures = noFigures;
  let overloaded: readonly string[] = [];
  let isReady = false;
  let waiting: string | null = null;
  let drawTimer: NodeJS.Timeout | null = null;
  let drawnAt = 0;

  function draw(): void {
    drawTimer = null;
    drawnAt = performance.now();
    const lines = renderScreen(
      { ...ports, children: ports.children(), figures, overloaded, isReady, waiting, messages, now: Date.now() },
      paint,
    );
    drawing.draw(lines);
  }
  function drawSoon(): void {
    drawTimer ??= setTimeout(draw, Math.max(0, drawnAt + DRAW_EVERY_MS - performance.now()));
  }

  const polling = setInterval(() => {
    void readFigures().then((found) => {
      figures = found;
      drawSoon();
    });
  }, POLL_EVERY_MS);
  out.on('resize', drawSoon);
  draw();
  return {
    say(line) {
      messages.push(`${paint('dim', new Date().toLocaleTimeString())}  ${line}`);
      if (messages.length > NEWS_KEPT) messages.shift();
      drawSoon();
    },
    overloaded(brokers) {
      overloaded = brokers;
    },
    ready() {
      isReady = true;
      waiting = null;
      drawing.clear();
      drawSoon();
    },
    waiting(line) {
      waiting = line;
      drawSoon();
    },
    close() {
      waiting = null;
      clearInterval(polling);
      if (drawTimer !== null) clearTimeout(drawTimer);
      out.off('resize', drawSoon);
      draw();
      drawing.end();
    },
  };
}

/** The HTTP addresses of the brokers that have not stopped. A broker that leaves the cluster stops for good. */
function inCluster({ brokerHttp, children }: ScreenPorts): string[] {
  const finished = new Set(children().flatMap(({ name, state }) => (state === 'stopped' ? [name] : [])));
  return [...brokerHttp].flatMap(([id, address]) => (finished.has(id) ? [] : [address]));
}

export interface ScreenContent {
  readonly children: readonly ChildView[];
  readonly places: ReadonlyMap<string, string>;
  readonly dashboard: string;
  readonly logs: string;
  readonly figures: Figures;
  readonly overloaded?: readonly string[];
  readonly isReady: boolean;
  readonly waiting?: string | null;
  readonly messages: readonly string[];
  /** Milliseconds since 1970. */
  readonly now: number;
}

export function renderScreen(content: ScreenContent, paint: Paint): string[] {
  const { children, dashboard, figures, isReady, logs, messages, overloaded = [], waiting = null } = content;
  const { storage } = figures;
  const where = isReady ? paint('cyan', `http://${dashboard}/`) : paint('dim', 'starting …');
  const hosts = figures.hosts === null ? '–' : String(figures.hosts);
  const rate = figures.rowsPerSecond === null ? '–' : fixed(figures.rowsPerSecond, 1);
  return [
    '',
    `  ${paint('bold', 'vedette')}   ${where}${isReady ? paint('dim', `   watch and break it: http://${dashboard}/map`) : ''}`,
    '',
    ...children.map((child) => `  ${childLine(child, content, paint)}`),
    '',
    `  ${hosts} ${hosts === '1' ? 'host' : 'hosts'} · ${rate} rows/s acknowledged${storage === '' ? '' : ` · ${storage}`}`,
    ...(overloaded.length === 0 ? [] : [paint('yellow', `  ${overloadText(overloaded)}`)]),
    ...(waiting === null ? [] : [paint('yellow', `  ${waiting}`)]),
    paint('dim', `  logs in ${logs} · Ctrl-C stops everything`),
    '',
    ...messages.map((line) => `  ${line}`),
  ];
}

function childLine(child: ChildView, { figures, places, now }: ScreenContent, paint: Paint): string {
  const { name, state, pid, restarts, since } = child;
  const color = state === 'ready' ? 'green' : state === 'failed' ? 'red' : 'yellow';
  const placeWidth = Math.max(0, ...[...places.values()].map((place) => place.length));
  const led = figures.leads.get(name);
  const leads = [
    ...(led === undefined ? [] : [countText(led, 'shard')]),
    ...(figures.leader === name ? ['the control group'] : []),
  ];
  return [
    `${paint(color, '●')} ${name.padEnd(10)} ${state.padEnd(10)}`,
    (places.get(name) ?? '').padEnd(placeWidth),
    `pid ${String(pid ?? '–').padEnd(7)} ${ageText(now - since).padStart(6)}`,
    leads.length === 0 ? '' : paint('dim', `leads ${leads.join(' and ')}`),
    restarts === 0 ? '' : paint('yellow', `restarted ${restarts}×`),
  ]
    .filter((part) => part !== '')
    .join('  ');
}
