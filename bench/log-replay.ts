// Replays real logs through the agent's code, and prints each alarm of `logs-failures`. A folder has up to a year of one host's logs.
// A line of syslog names its program, and other files are named after theirs. If there is a syslog, only its days count.
//
//   node --import tsx bench/log-replay.ts FOLDER…
import { readdirSync, readFileSync } from 'node:fs';
import { watchLogFailures } from '../src/actors/agent/watch/log-failures/watch-log-failures.ts';
import { cached } from '../src/core/base/cached.ts';
import { limits } from '../src/core/base/limits.ts';
import type { LogSource } from '../src/core/host/log-counts.ts';
import { createFailureCounter } from '../src/core/host/log-failures/failure-counter.ts';

const STEP_MS = 5_000;
const TIME = /^.{0,5}?([A-Z][a-z]{2} +\d+|\d\d[-/]\d\d)[ T](\d\d:\d\d:\d\d)/;
const SYSLOG = /^\w{3} [ \d:]{11} \S+ ([\w.-]+)\S*: /;
const sources = new Map<string, LogSource>();
const dayOf = (atMs: number) => Math.floor(atMs / 86_400_000);

function parse(file: string, line: string) {
  const [, day, time] = TIME.exec(line) ?? [];
  const [prefix = '', program = file.split('.')[0]] = SYSLOG.exec(line) ?? [];
  const source = cached(sources, `${program}`, () => ({
    unit: /^(kernel|systemd|syslog)$/.test(`${program}`) ? '' : `${program}.service`,
    container: '',
    file,
  }));
  return day
    ? {
        atMs: Date.parse(`${day} 2004 ${time} UTC`),
        prefix,
        source,
        text: line.slice(prefix.length),
        priority: null,
        weight: 1,
      }
    : [];
}

for (const folder of process.argv.slice(2)) {
  const all = readdirSync(folder).flatMap((file) =>
    readFileSync(`${folder}/${file}`, 'latin1')
      .split('\n')
      .flatMap((line) => parse(file, line)),
  );
  const ofSyslog = all.filter(({ prefix }) => prefix);
  const days = new Set((ofSyslog.length > 0 ? ofSyslog : all).map(({ atMs }) => dayOf(atMs)));
  const lines = all.filter(({ atMs }) => atMs && days.has(dayOf(atMs))).sort((a, b) => a.atMs - b.atMs);
  const counter = createFailureCounter({ withText: true });
  let counts = counter.counts();
  let now = (lines[0]?.atMs ?? 0) - STEP_MS;
  let failedAt = now;
  let alarms = 0;
  const file = { load: () => '', save() {} };
  const watcher = watchLogFailures({
    totals: () => ({ run: '', round: now, counts }),
    file,
    clock: { now: () => now },
  });
  const breachedMs = new Map<string, number>();
  const add = (_: string, { 'systemd.unit.name': unit = '' }: Record<string, string>, value: number) => {
    breachedMs.set(unit, value * ((breachedMs.get(unit) ?? 0) + STEP_MS));
    if (breachedMs.get(unit) !== limits.logFailures.proofMs) return;
    const text = Object.values(counts).findLast(({ source }) => source === unit)?.text;
    console.log(`  ${++alarms}. ${new Date(now).toISOString().slice(5, 19)} ${unit}: ${text?.slice(0, 200)}`);
  };
  for (const line of lines) {
    while (now < line.atMs) {
      if (failedAt === now) counts = counter.counts();
      watcher.addTo({ add }, now);
      now += now - failedAt > 120_000 && line.atMs - now > 60_000 ? 60_000 : STEP_MS;
    }
    if (counter.take(line)) failedAt = now;
  }
  console.log(
    `${folder}: ${lines.length} lines, ${days.size} days, ${alarms} alarms, ${((7 * alarms) / days.size).toFixed(2)} a week`,
  );
}
