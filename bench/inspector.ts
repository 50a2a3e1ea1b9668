// Measures what the inspector adds to the steps of a statechart: while nobody watches the chart, and while its steps are recorded.
//
//   vedette bench inspector [--seconds=5] [--json]
import { reportSessionMachine } from '../src/machines/report-session.ts';
import { createInspector, type Inspector } from '../src/streams/charts/inspector.ts';
import { runMachine } from '../src/streams/charts/run-machine.ts';
import { createVirtualClock } from '../src/streams/time/virtual-clock.ts';
import { benchFlags } from './flags.ts';
import { createReport, now } from './support/figures.ts';

const STEPS = 20_000;

const flags = benchFlags('inspector', { seconds: 5 });
const report = createReport('inspector', flags);
const clock = createVirtualClock();
/** An inspector that records nothing, as the baseline. */
const noInspector: Inspector = { ...createInspector({ clock }), register() {} };

type Watching = 'without it' | 'nobody looks' | 'recorded';

/** @returns nanoseconds of processor time for each step. */
function measure(watching: Watching, changes: boolean): number {
  const inspector = watching === 'without it' ? noInspector : createInspector({ clock });
  const recording = watching === 'recorded' ? inspector.stream.subscribe(() => {}) : null;
  const session = runMachine(reportSessionMachine, {
    id: 'broker-1/session/1',
    kind: 'session',
    input: { helloTimeoutMs: 1 },
    clock,
    inspector,
    onEffect() {},
  });
  session.send({ type: 'hello', at: 0 });
  const began = process.cpuUsage();
  for (let step = 0; step < STEPS; step++)
    session.send({ type: !changes ? 'hello' : step % 2 === 0 ? 'full' : 'drained', at: step });
  const { user, system } = process.cpuUsage(began);
  recording?.unsubscribe();
  session.stop();
  return ((user + system) * 1_000) / STEPS;
}

const kinds: readonly Watching[] = ['without it', 'nobody looks', 'recorded'];
const endsAt = now() + flags.seconds * 1_000;
const best = new Map<string, number>();
while (now() < endsAt)
  for (const changes of [false, true])
    for (const kind of kinds) {
      const name = `${changes ? 'a change of state' : 'another event'}, ${kind}`;
      best.set(name, Math.min(best.get(name) ?? Number.POSITIVE_INFINITY, measure(kind, changes)));
    }
for (const [name, nanoseconds] of [...best].sort(([a], [b]) => a.localeCompare(b)))
  report.row(name, `${Math.round(nanoseconds)} ns`, Math.round(nanoseconds));
report.end();
