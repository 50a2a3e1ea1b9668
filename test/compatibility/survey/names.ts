// The list of interfaces, and its file: a line for each subject, such as a command or a route, and below it an indented line for each name.

/** Pairs of subjects and fields. */
const BY_CHANCE: readonly (readonly [RegExp, RegExp])[] = [
  [/alerts|explain|why|webhook/i, /^((?:.*\.)?(?:changes|explanation|cause))[.:[]/],
  [/availability/, /^(checks\[\]\.(?:up|steps))[:[]/],
  [/hosts|request\(\)/, /^((?:.*\.)?services)[:[]/],
  [/receivers|silence/, /^(matching\.alerts)[:[]/],
  [/alerts[ /]end/, /^(notified|notifiedOfEnd|deliveries)[:[]/],
  [/alerts list|websocket alerts/, /^(alerts\[\]\.notifiedOfEnd)[:[]/],
  [/websocket alerts/, /^(past\[\]\.(?:acknowledged|unacknowledged|ruleNow))[.:]/],
  [/batch-steps/, /^(processes\[\]\.steps)[:[]/],
  [/status\.json/, /^(checks\[\]\.(?:days\[\]\.)?up):/],
  [/webhook/, /^(.*\.acknowledged)[.:]/],
];

export class Names {
  readonly #subjects = new Map<string, Set<string>>();
  /** What went wrong while a subject was looked at. It explains why its names are missing. */
  readonly #problems = new Map<string, string>();

  static parse(text: string): Names {
    const names = new Names();
    let subject = '';
    for (const line of text.split('\n')) {
      if (line.startsWith('  ')) names.add(subject, [line.trim()]);
      else if (line !== '' && !line.startsWith('#')) subject = line;
    }
    return names;
  }

  add(subject: string, names: Iterable<string>): void {
    this.#subjects.set(subject, new Set([...(this.#subjects.get(subject) ?? []), ...names]));
  }

  fail(subject: string, problem: string): void {
    this.#problems.set(subject, problem.trim().slice(0, 300));
  }

  get problems(): string[] {
    return [...this.#problems].map(([subject, problem]) => `${subject}: ${problem}`);
  }

  /** A name without a type stands for a field of any type. */
  has(subject: string, name: string): boolean {
    const names = this.#subjects.get(subject) ?? new Set();
    return names.has(name) || [...names].some((each) => each.startsWith(`${name}: `));
  }

  /** Removes the names that `other` lacks. A field that is null there keeps only its path. */
  keepCommon(other: Names): void {
    for (const [subject, names] of this.#subjects)
      for (const name of [...names].filter((each) => !other.has(subject, each))) {
        names.delete(name);
        const path = name.replace(/: .*/, '');
        if (other.has(subject, path)) names.add(path);
      }
  }

  /** Keeps only the paths of the fields whose contents depend on what the host happens to do. The OpenAPI document has their types. */
  forgetChance(): void {
    // Only a busy machine gives this field.
    for (const subject of ['websocket topk', 'websocket alerts'])
      this.#subjects.get(subject)?.delete('incompleteReason: string');
    // Only a slow survey sees these.
    for (const names of this.#subjects.values())
      for (const name of ['forgottenUntil: number', 'alerts[].ruleNow.each: string']) names.delete(name);
    for (const [subject, names] of this.#subjects)
      for (const [, field] of BY_CHANCE.filter(
        ([subjects]) => subjects.test(subject) && !subject.startsWith('declared'),
      ))
        for (const name of [...names]) {
          const [, path] = field.exec(name) ?? [];
          if (path !== undefined && names.delete(name)) names.add(path);
        }
  }

  addAll(other: Names): void {
    for (const [subject, names] of other.#subjects) this.add(subject, names);
    for (const [subject, problem] of other.#problems) this.fail(subject, problem);
  }

  /** Returns a line for each subject of which `found` lacks names. */
  missingIn(found: Names): string[] {
    return [...this.#subjects].flatMap(([subject, names]) => {
      const missing = [...names].filter((name) => !found.has(subject, name));
      const problem = found.#problems.get(subject);
      return missing.length === 0
        ? []
        : [`${subject} ${problem ? `failed: ${problem}` : `lacks ${missing.join(', ')}`}`];
    });
  }

  toString(): string {
    return [...this.#subjects]
      .filter(([, names]) => names.size > 0)
      .map(([subject, [...names]]) => {
        const needed = names.filter((name) => !names.some((each) => each.startsWith(`${name}: `)));
        return [subject, ...needed.sort()].join('\n  ');
      })
      .sort()
      .join('\n');
  }
}

/** The keys of these objects are data, or the inner state of a statechart. */
const OPAQUE = /(?:^|\.)(?:labels|group|context|definition|metric)$/;

/** Returns the path and the type of each field, such as `hosts[].shard: number`. Null and empty lists have no type. */
export function fieldsOf(value: unknown, path = ''): string[] {
  if (value === null || (Array.isArray(value) && value.length === 0)) return path === '' ? [] : [path];
  if (typeof value !== 'object') return [`${path}: ${typeof value}`];
  if (Array.isArray(value)) return [...own(path, 'list'), ...value.flatMap((item) => fieldsOf(item, `${path}[]`))];
  const fields = OPAQUE.test(path) ? [] : Object.entries(value as object);
  return [...own(path, 'object'), ...fields.flatMap(([key, item]) => fieldsOf(item, path ? `${path}.${key}` : key))];
}

const own = (path: string, type: string): string[] => (path === '' || path.endsWith('[]') ? [] : [`${path}: ${type}`]);
