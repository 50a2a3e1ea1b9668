// Whose lines may be read: those that the agent's flag --logs allows and that a question asks for.
//
// Invariant: `hasUnit` and `hasContainer` are false for all that the flag does not allow, whatever the question says.
import { invalidArgument } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { compileGlob, isGlob } from '../../data/model/names.ts';

/** Names and globs. Without units and containers, it asks for all of both. */
export interface Sources {
  readonly units: readonly string[];
  readonly containers: readonly string[];
}

export interface Scope {
  hasUnit(name: string): boolean;
  hasContainer(name: string): boolean;
  /** False if a container of this name is out of the scope, whoever runs it. */
  mayHaveContainer(name: string): boolean;
  /** True if nothing is left out. */
  readonly isAll: boolean;
  /** All names that may be in the scope, those of containers without a user; null if only a list of the host's names can tell. */
  readonly units: readonly string[] | null;
  readonly containers: readonly string[] | null;
}

const { namesMax, textLengthMax } = limits.logSearch;

/** Reads names and globs with commas. @throws VedetteError INVALID_ARGUMENT */
export function parseNames(text: string, field: string): string[] {
  const names = text.split(',').flatMap((name) => name.trim() || []);
  if (names.length > namesMax)
    throw invalidArgument(field, `${field} has ${names.length} names; the limit is ${namesMax}. Use a glob`);
  const wrong = names.find((name) => name.length > textLengthMax || /\p{Cc}/u.test(name));
  if (wrong !== undefined)
    throw invalidArgument(
      field,
      `${field} has ${JSON.stringify(wrong.slice(0, 40))}; a name has at most ${textLengthMax} characters, and no control characters`,
    );
  return [...new Set(names)];
}

/** Unlike `matchNames`, no pattern matches no name. */
export function matchesAny(patterns: readonly string[]): (name: string) => boolean {
  const tests = patterns.map(compileGlob);
  return (name) => tests.some((test) => test(name));
}

/** As in systemctl, `nginx` also means `nginx.service`. */
const withServices = (patterns: readonly string[]): string[] => patterns.flatMap((one) => [one, `${one}.service`]);

/** `web@1000` is the container `web` of a user (containers/claimed-name.ts). */
const withoutUser = (name: string): string => name.replace(/@.*/, '');

/** A question gets a user's container only if it asks for users or for all, so that nobody can add lines to the count of `shop-*`. */
function narrowContainers(allowed: readonly string[], asked: readonly string[]) {
  const isAllowed = matchesAny(allowed);
  const isAsked = matchesAny(asked);
  const isAskedOfUser = matchesAny(asked.filter((one) => one === '*' || one.includes('@')));
  const { has: mayHave, names } = narrow(allowed.map(withoutUser), asked.map(withoutUser));
  const has = (name: string) =>
    (isAllowed(name) || isAllowed(withoutUser(name))) && (name.includes('@') ? isAskedOfUser : isAsked)(name);
  return { has, mayHave, names };
}

function narrow(allowed: readonly string[], asked: readonly string[]) {
  const isAllowed = matchesAny(allowed);
  const isAsked = matchesAny(asked);
  const has = (name: string) => isAllowed(name) && isAsked(name);
  const names = [asked, allowed].find((patterns) => !patterns.some(isGlob));
  return { has, names: names?.filter(has) ?? null };
}

export function scopeOf(allowed: readonly string[], asked: Sources): Scope {
  const asksAll = asked.units.length + asked.containers.length === 0;
  const units = narrow(withServices(allowed), asksAll ? ['*'] : withServices(asked.units));
  const containers = narrowContainers(allowed, asksAll ? ['*'] : asked.containers);
  return {
    hasUnit: units.has,
    hasContainer: containers.has,
    mayHaveContainer: containers.mayHave,
    isAll: asksAll && allowed.includes('*'),
    units: units.names,
    containers: containers.names,
  };
}

/** The names in a question that the flag does not allow. */
export function forbiddenIn(allowed: readonly string[], asked: Sources): string[] {
  const { hasUnit, hasContainer } = scopeOf(allowed, asked);
  return [
    ...asked.units.filter((name) => !isGlob(name) && !withServices([name]).some(hasUnit)),
    ...asked.containers.filter((name) => !isGlob(name) && !hasContainer(name)),
  ];
}
