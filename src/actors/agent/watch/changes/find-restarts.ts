// Finds the services of systemd that were started, restarted, reloaded or stopped. The runs of jobs do not count, and a loop gets only a few annotations.
import type { ChangedThing, Verb } from '../../../../core/features/annotations/host-change.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { lastingUnit } from '../../../../core/host/programs/units.ts';
import { parseUnitStates, PROPERTIES } from '../../../../core/host/systemd/unit-state.ts';
import { lastChangeOfRuns, runningServices, runOf, startOfRun } from '../units/runs.ts';
import type { Systemctl } from '../units/watch-units.ts';
import { bootIdOf, type FinderPorts, type Look, openMemory } from './finder.ts';

interface Unit {
  run: string;
  /** Missing while it runs. */
  stoppedMs?: Millis;
  /** The restarts since it was last calm, and the time of the newest. */
  restarts?: number;
  restartedMs?: Millis;
}

/** `job`: each run is planned. `on demand`: it also ends by itself when it is idle. */
type Nature = 'service' | 'job' | 'on demand';

const { restartGapMs, restartsMax, calmMs, thingsMax } = limits.hostChanges;
/** These restart with each login. */
const OF_LOGINS = /^(?:user|user-runtime-dir|(?:[\w-]+-)?getty|autovt)(?:@|\.service)/;
const RUN_LENGTH = 8;

const isLasting = (name: string): boolean => lastingUnit(name) === name && !OF_LOGINS.test(name);

function natureOf(shown: string): Nature {
  if (/^TriggeredBy=.*\.(?:timer|path)\b/m.test(shown)) return 'job';
  // A firewall's unit runs once, and its effect stays.
  if (/^Type=oneshot$/m.test(shown))
    return /^RemainAfterExit=yes$/m.test(shown) && !/^UnitFileState=(?:static|transient)$/m.test(shown)
      ? 'service'
      : 'job';
  return /^Type=dbus$|^UnitFileState=static$/m.test(shown) && !/^Restart=always$/m.test(shown)
    ? 'on demand'
    : 'service';
}

export function findRestarts({ root, clock, file, found, reloads }: FinderPorts, systemctl?: Systemctl): Look {
  const memory = openMemory<{ boot: string; units: [string, Unit][] }>(file);
  const boot = bootIdOf(root);
  const saved = memory.load();
  const units = new Map(saved?.boot === boot ? saved.units : []);
  const natures = new Map<string, Nature>();
  /** The units that have just ended, and may still be restarting. */
  const ended = new Set<string>();
  let seenMs = 0;
  let reloadedMs = 0;
  /** The starts of units before this time are a part of the boot. */
  const bootedMs = clock.now() + (saved === null || saved.boot === boot ? 0 : limits.services.excuseMs);

  const note = (name: string, verb: Verb, atMs: Millis, key: string): void =>
    found({ kind: 'restart', key, atMs, things: [{ name, verb, detail: '', atMs }], count: 1 });

  /** Without an answer, only a restart that leaves no gap counts. */
  async function isChange(name: string, hasGap: boolean): Promise<boolean> {
    if (!natures.has(name)) {
      const shown = await systemctl?.([
        'show',
        '--property=Type,TriggeredBy,UnitFileState,Restart,RemainAfterExit',
        '--',
        name,
      ]);
      if (shown) natures.set(name, natureOf(shown));
    }
    const nature = natures.get(name) ?? 'on demand';
    return nature === 'service' || (nature === 'on demand' && !hasGap);
  }

  async function findStop(name: string): Promise<void> {
    const { stoppedMs: atMs, run } = units.get(name) ?? {};
    if (atMs !== undefined && clock.now() - atMs < limits.hostChanges.stoppedMs) return;
    ended.delete(name);
    if (atMs === undefined || (natures.get(name) ?? 'service') !== 'service') return;
    const shown =
      (await systemctl?.(['show', `--property=${PROPERTIES.join()},RemainAfterExit`, '--', name, 'shutdown.target'])) ??
      '';
    const [own = ''] = shown.split('\n\n');
    const [unit, shutdown] = parseUnitStates(shown);
    // A transient unit is gone by now, and has no file.
    if (unit === undefined || shutdown?.hasJob || !/^UnitFileState=./m.test(own)) return;
    natures.set(name, natureOf(own));
    const isStopped = unit.state === 'inactive' ? !unit.hasQuit : unit.state === 'failed' && unit.isTerminated;
    if (isStopped && natureOf(own) === 'service') note(name, 'stopped', atMs, `${run} end`);
  }

  return async () => {
    const reloaded = Object.entries(reloads?.() ?? {}).filter(([, atMs]) => atMs > reloadedMs);
    for (const [name, atMs] of reloaded) note(name, 'reloaded', atMs, `${name} ${atMs}`);
    reloadedMs = Math.max(reloadedMs, ...reloaded.map(([, atMs]) => atMs));
    for (const name of ended) await findStop(name);
    const changedMs = lastChangeOfRuns(root);
    if (changedMs === seenMs) return;
    // Nobody knows when a unit ended while the agent was away.
    const isFirst = seenMs === 0;
    seenMs = changedMs;
    const now = clock.now();
    const running = new Set(runningServices(root).filter(isLasting));
    const things: ChangedThing[] = [];
    let key = '';
    for (const name of running) {
      const run = runOf(root, name).slice(0, RUN_LENGTH);
      const atMs = Math.round(startOfRun(root, name));
      const unit = units.get(name) ?? { run };
      if (run === '' || atMs === 0) continue;
      if (!units.has(name) || atMs - (unit.stoppedMs ?? atMs) > restartGapMs) {
        if (atMs > bootedMs && !name.startsWith('vedette-') && (await isChange(name, true)))
          note(name, 'started', atMs, run);
      } else if (run !== unit.run && (await isChange(name, unit.stoppedMs !== undefined))) {
        unit.restarts = atMs - (unit.restartedMs ?? 0) < calmMs ? (unit.restarts ?? 0) + 1 : 1;
        unit.restartedMs = atMs;
        key ||= run;
        const verb = unit.restarts === restartsMax ? 'looping' : 'restarted';
        if (unit.restarts <= restartsMax) things.push({ name, verb, detail: '', atMs });
      }
      delete unit.stoppedMs;
      units.set(name, { ...unit, run });
    }
    for (const [name, unit] of units) {
      if (!running.has(name) && unit.stoppedMs === undefined && !isFirst) ended.add(name);
      if (!running.has(name)) unit.stoppedMs ??= now;
      if (now - (unit.stoppedMs ?? now) > calmMs) {
        units.delete(name);
        natures.delete(name);
      }
    }
    const atMs = Math.min(...things.map((thing) => thing.atMs));
    if (things.length > 0)
      found({ kind: 'restart', key, atMs, things: things.slice(0, thingsMax), count: things.length });
    memory.save({ boot, units: [...units].filter(([name]) => natures.get(name) !== 'job') });
  };
}
