// The actions `list`, `export`, `check`, `apply` and `delete` of a command, for any kind of document.
import { contentOf, type Fields, type ServedKind } from '../../core/features/control/document-kind.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import { print, succeed } from './print/output.ts';
import { runSteps } from './apply-steps.ts';
import { type AskBrokers, findBrokers } from './ask-brokers.ts';
import type { Values } from './flags.ts';
import { type EntryFormat, validEntries } from './files/named-entries.ts';
import { jsonLine } from './print/printable.ts';
import { hint } from './process/process.ts';
import {
  askAbout,
  checkCurrent,
  readList,
  storeDocument,
  warningsAbout,
} from '../../actors/features/provisioning/stored-documents.ts';
import { NOT_EXPORTED, printExport } from './print/print-documents.ts';

type Words = readonly string[];

export interface Listing<Item> {
  /** Prints the list for people. */
  show(items: readonly Item[], ask: AskBrokers): void | Promise<void>;
  /** True if the list lacks parts of each document. */
  readonly isSummary?: true;
}

/** Prints the list of a kind, and a warning if it may be old. */
export async function printList<Item>(
  values: Values,
  kind: ServedKind<unknown>,
  show: Listing<Item>['show'],
): Promise<number> {
  const ask = await findBrokers(values);
  const { answer, items } = await readList(ask, kind);
  if (values.switch('json')) print(jsonLine(answer));
  else await show([...items.values()] as Item[], ask);
  if (answer.complete === false) hint(`warning: ${answer.incompleteReason}`);
  return 0;
}

/** Returns the actions for `runAction`. The name of the command is the plural of the kind. */
export function documentActions<Item>(format: EntryFormat, { show, isSummary }: Listing<Item>) {
  const { kind } = format;
  const command = `vedette ${kind.plural}`;

  /** The error must not repeat a URL, which may have a password. */
  function checkWord(name: string): string {
    if (!/^\.{0,2}$|\//.test(name)) return name;
    throw invalidArgument('words', `that is not the name of a ${kind.name}; ${command} list shows them`);
  }

  /** Stops at the first error. */
  async function forEach(
    values: Values,
    entries: ReadonlyMap<string, unknown>,
    act: (name: string, body: unknown) => Promise<{ readonly outcome: string; readonly warnings: Words }>,
  ): Promise<number> {
    const steps = [...entries].map(([name, body]) => ({
      section: kind.plural,
      name,
      async run() {
        const { outcome, warnings } = await act(name, body);
        return { outcome, hints: warningsAbout(name, warnings) };
      },
    }));
    await runSteps(values, { sections: [kind.plural], stages: [{ steps }] });
    return 0;
  }

  return {
    async list(values: Values, words: Words): Promise<number> {
      if (words.length === 0) return printList(values, kind, show);
      throw invalidArgument('words', `${command} list takes no name; "export NAME" prints one ${kind.name}`);
    },
    async export(values: Values, words: Words): Promise<number> {
      const ask = await findBrokers(values);
      const { answer, items } = await readList(ask, kind);
      checkCurrent(answer, NOT_EXPORTED);
      const contents = new Map<string, Fields>();
      for (const name of words.length > 0 ? words.map(checkWord) : items.keys()) {
        const listed = isSummary ? undefined : items.get(name);
        const item = listed ?? checkCurrent(await askAbout(ask, kind, 'GET', name), NOT_EXPORTED);
        contents.set(name, contentOf(kind, item));
      }
      printExport(values, { [kind.plural]: contents });
      return 0;
    },
    async check(values: Values, words: Words): Promise<number> {
      const entries = validEntries(format, 'check', words);
      return entries === null ? 1 : forEach(values, entries, async () => ({ outcome: 'valid', warnings: [] }));
    },
    async apply(values: Values, words: Words): Promise<number> {
      const entries = validEntries(format, 'apply', words);
      if (entries === null) return 1;
      const ask = await findBrokers(values);
      const list = await readList(ask, kind);
      return forEach(values, entries, async (name, body) => {
        const item = isSummary && list.items.has(name) ? await askAbout(ask, kind, 'GET', name) : list.items.get(name);
        const before = item && item['complete'] !== false && contentOf(kind, item);
        return storeDocument(ask, kind, list, { name, body, before });
      });
    },
    async delete(values: Values, [name, extra]: Words): Promise<number> {
      if (name === undefined || extra !== undefined)
        throw invalidArgument('words', `${command} delete takes one name; put a name with spaces in quotes`);
      const answer = await askAbout(await findBrokers(values), kind, 'DELETE', checkWord(name));
      return succeed(values, answer, `${name} is deleted`);
    },
  };
}
