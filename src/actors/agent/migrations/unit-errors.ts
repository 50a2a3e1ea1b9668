// Releases 0.4.0 and 0.5.0 kept the usual errors of each unit. The kinds of failure in that unit's log begin with those.
import { knownSurge, type Surge } from '../../../core/host/log-failures/surge.ts';
import type { CounterFile } from '../watch/host/counter-file.ts';

export function restoreUnitErrors(file: CounterFile | undefined): ReadonlyMap<string, Surge> {
  try {
    const saved = JSON.parse(file?.load('errors 1') ?? '') as Record<string, [usual: number, isOn: boolean]>;
    return new Map(Object.entries(saved).map(([unit, [usual, isOn]]) => [unit, knownSurge(Number(usual) || 0, isOn)]));
  } catch {
    return new Map();
  }
}
