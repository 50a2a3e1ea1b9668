// One harm of a site, and its parts: the paths that a person can accept as normal. The brokers decide that, so each part must be proven by
// itself. A second trial does this. It sees all requests but those of the known parts.
import type { Millis } from '../../base/ids.ts';
import { sites } from '../../base/limits/sites.ts';
import { dismiss, HARMS, isTold, type Judgment } from './harm-judge.ts';
import type { Harm, Hurt, Slot } from './slot.ts';
import { hurtsOf, isSilent, passTime, prove, takeSlot, totalOf, type Trial } from './trial.ts';

/** The requests of a part. `good` and `ms` belong to `recent`; the three are sums that fade. */
export interface Part extends Pick<Hurt, 'bad' | 'firstMs' | 'lastMs' | 'successes'> {
  /** '' if it may not be named. */
  path: string;
  recent: number;
  good: number;
  ms: number;
}

export interface Trouble extends Trial {
  /** Null unless the trouble is told. */
  rest: Trial | null;
  readonly parts: Map<string, Part>;
  /** The last bad requests of a rest that is told. The trouble may have shrunk to a few paths. */
  unexplained: Hurt[];
}

export interface ShownPart {
  readonly part: string;
  readonly what: string;
  readonly level: number;
}

/** The parts must have this share of the bad requests together, and each the second one. Otherwise the trouble is not that of some paths. */
const COVERED = 0.7;
const PART_SHARE = 0.2;
const UNEXPLAINED_MAX = 30;
const NAMED_PATHS_MAX = 2;
const FADING = 0.98;
/** A path's level is its odds of failing. Beyond these bounds, a change is chance, or no longer matters. */
const ODDS_MIN = 0.25;
const ODDS_MAX = 4;

const isTimed = (harm: Harm): boolean => HARMS[harm].of === 'timed';
/** The good requests of other routes do not end such a harm. So it must not outlast its parts, nor a graver trouble that hides it. */
const isOfFewRoutes = (harm: Harm): boolean => HARMS[harm].of === 'doubted';
const partOf = ({ mark, route }: Hurt): string => `${mark.endsWith('ms') ? 'slow' : mark}-${route}`;

function notePart(part: Part, hurt: Hurt): void {
  part.good = FADING * part.good + Math.max(0, hurt.successes - part.successes);
  part.recent = FADING * part.recent + hurt.bad;
  part.ms = FADING * part.ms + hurt.ms;
  part.path ||= hurt.path ?? '';
  part.bad += hurt.bad;
  part.lastMs = hurt.lastMs;
  part.successes = hurt.successes;
}

/** Makes parts of these requests, if a few routes have most of them. */
function adopt({ parts }: Trouble, hurts: readonly Hurt[]): boolean {
  const { bad } = totalOf(hurts);
  const byPart = [...new Set(hurts.map(partOf))].map((id) => hurts.filter((one) => one.route && partOf(one) === id));
  const large = byPart.filter((own) => totalOf(own).bad >= PART_SHARE * bad);
  if (totalOf(large.flat()).bad < COVERED * bad || parts.size + large.length > sites.partsMax) return false;
  for (const hurt of large.flat()) {
    const { firstMs, lastMs, successes } = hurt;
    const part = parts.get(partOf(hurt)) ?? { path: '', bad: 0, firstMs, lastMs, successes, recent: 0, good: 0, ms: 0 };
    notePart(part, hurt);
    parts.set(partOf(hurt), part);
  }
  return true;
}

function withoutParts({ harm, parts }: Trouble, slot: Slot): Slot {
  const counts = { ...slot.counts };
  const known = hurtsOf(slot, harm).filter((hurt) => parts.has(partOf(hurt)));
  for (const { mark, bad } of known)
    for (const key of [`${harm} ${mark}`, HARMS[harm].of] as const) counts[key] = (counts[key] ?? 0) - bad;
  for (const hurt of hurtsOf(slot, 'any'))
    if (parts.has(partOf(hurt))) counts[`any ${hurt.mark}`] = (counts[`any ${hurt.mark}`] ?? 0) - hurt.bad;
  return { ...slot, counts, hurts: slot.hurts.filter((hurt) => !known.includes(hurt)) };
}

/** A new counter does not know which routes have done better. So a part lasts while its route may still answer in the same way. */
function prolong(id: string, part: Part, hurt: Hurt): void {
  const isAsSlow = !id.startsWith('slow') || hurt.ms / hurt.bad >= part.ms / part.recent / 2;
  const mayBeOwn = hurt.route === '' ? id.startsWith(partOf(hurt)) : id === partOf(hurt);
  if (!mayBeOwn || !isAsSlow) return;
  part.bad += Number(hurt.route !== '') * hurt.bad;
  part.lastMs = Math.max(part.lastMs, hurt.lastMs);
}

export function judgeTrouble(trouble: Trouble, slot: Slot, run: string): void {
  const { harm, rest, parts } = trouble;
  takeSlot(trouble, slot, run);
  if (rest !== null) takeSlot(rest, withoutParts(trouble, slot), run);
  for (const hurt of hurtsOf(slot, harm)) {
    const part = parts.get(partOf(hurt));
    if (part !== undefined) notePart(part, hurt);
    else if (rest !== null && isTold(rest.judgment)) trouble.unexplained.push(hurt);
  }
  if (trouble.judgment.blindMs === 0) return;
  for (const [id, part] of parts) for (const hurt of hurtsOf(slot, 'any')) prolong(id, part, hurt);
}

/** Call this at each reading, after its slots. @param mayTell false while a graver trouble says the same. */
export function followTrouble(trouble: Trouble, open: Slot | null, nowMs: Millis, mayTell: boolean): void {
  const { harm, judgment, parts } = trouble;
  passTime(trouble, nowMs);
  if (!mayTell && !isTold(judgment) && isOfFewRoutes(harm)) dismiss(judgment);
  let proof = mayTell ? prove(trouble, open) : [];
  if (!isTold(judgment)) {
    trouble.rest = null;
    trouble.unexplained = [];
    return parts.clear();
  }
  const copy: Judgment = { ...judgment, recent: [...judgment.recent], pending: [] };
  const rest = (trouble.rest ??= { harm, judgment: copy, hurts: [...trouble.hurts] });
  passTime(rest, nowMs);
  if (proof.length === 0) proof = prove(rest, open && withoutParts(trouble, open));
  if (totalOf(trouble.unexplained).bad >= UNEXPLAINED_MAX) proof = trouble.unexplained.splice(0);
  if (proof.length > 0 && adopt(trouble, proof)) {
    dismiss(rest.judgment);
    rest.hurts = [];
  }
  // Without any request, nothing is known to be over.
  const over = [...parts].filter(([, part]) => isSilent(part, nowMs));
  if (over.length < parts.size || isTold(rest.judgment)) for (const [id] of over) parts.delete(id);
  else if (over.length > 0 && isOfFewRoutes(harm)) dismiss(judgment);
}

/** Such as `, mostly at /checkout`; '' unless a few known paths explain these troubles. */
export function pathsText(troubles: readonly Trouble[]): string {
  const isOfParts = ({ harm, rest, parts }: Trouble): boolean =>
    parts.size > 0 && harm !== 'shut' && !(rest !== null && isTold(rest.judgment));
  const paths = [...new Set(troubles.flatMap(({ parts }) => Array.from(parts.values(), ({ path }) => path)))].sort();
  if (!troubles.every(isOfParts) || paths.includes('') || paths.length > NAMED_PATHS_MAX) return '';
  return `, mostly at ${paths.join(' and ')}`;
}

export function shownParts({ harm, judgment, rest, parts }: Trouble): ShownPart[] {
  if (!isTold(judgment)) return [];
  const shown = Array.from(parts, ([part, { recent, good, ms }]) =>
    isTimed(harm)
      ? { part, what: 'the time of one path', level: ms / recent / 1_000 }
      : {
          part,
          what: `${part.split('-')[0]} for one path`,
          level: Math.max(ODDS_MIN, Math.min(ODDS_MAX, recent / good)),
        },
  );
  if (shown.length > 0 && harm !== 'shut' && !(rest !== null && isTold(rest.judgment))) return shown;
  // A whole site can be slow for good, but it cannot fail for good.
  if (isTimed(harm)) return [...shown, { part: 'slow', what: 'the time of its pages', level: judgment.badMs / 1_000 }];
  return [...shown, { part: 'other', what: 'many paths', level: 1 }];
}
