// Status pages and their notes in a broker. The list has all that a dashboard needs to publish them, except the history.
import { checkName } from '../../../core/base/check-name.ts';
import { invalidArgument, notFound, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import {
  checkText,
  type Note,
  notesKind,
  type StatusPage,
  statusPageKind,
} from '../../../core/features/status-pages/status-page.ts';
import { changed, type Route } from '../../base/api/http-route.ts';
import { timeOf } from '../../base/api/query-parameters.ts';
import { route } from '../../base/api/route.ts';
import type { Json } from '../../base/api/table/json.ts';
import type { Checks } from '../checks/checks.ts';
import { documentRoutes } from '../../cluster/control/document-routes.ts';
import {
  type DocumentPorts,
  type Entry,
  missingDocument,
  openDocuments,
  openStore,
} from '../../cluster/control/document-store.ts';

const { notesMax, noteLengthMax } = limits.statusPages;

function noteOf(body: Json<'NewStatusNote'>, id: string, now: Millis, usualStartMs = now): Note {
  const times = new URLSearchParams({ start: String(body.start ?? ''), end: String(body.end ?? '') });
  const [startMs, endMs] = [timeOf(times, 'start', now) ?? usualStartMs, timeOf(times, 'end', now)];
  for (const [field, ms] of [
    ['start', startMs],
    ['end', endMs ?? now],
  ] as const)
    if (!(ms >= Date.UTC(2000, 0) && ms < Date.UTC(2200, 0)))
      throw invalidArgument(field, `${field} is ${times.get(field)}; it must be in the years 2000 to 2199`);
  if (endMs !== null && endMs <= startMs)
    throw invalidArgument('end', `end is ${new Date(endMs).toISOString()}; it must be after the start`);
  return {
    id,
    kind: body.kind ?? 'incident',
    text: checkText(body.text.trim(), noteLengthMax, 'text'),
    startMs,
    endMs,
  };
}

function withRoom(notes: readonly Note[], now: Millis): readonly Note[] {
  if (notes.length < notesMax) return notes;
  const [first] = notes
    .filter(({ endMs }) => endMs !== null && endMs <= now)
    .sort((a, b) => Number(a.endMs) - Number(b.endMs));
  if (first === undefined)
    throw new VedetteError('RESOURCE_EXHAUSTED', `the page has ${notesMax} current notes: end some`);
  return notes.filter((note) => note !== first);
}

export function statusPageRoutes(ports: DocumentPorts, checks: Pick<Checks, 'named'>): Route[] {
  const [pages, notes] = [openDocuments(statusPageKind, ports), openStore(notesKind, ports)];
  const now = () => Math.floor(ports.clock.now());

  async function describe(entries: readonly Entry<StatusPage>[]) {
    const { items, ...completeness } = await checks.named(
      new Set(entries.flatMap(({ value }) => Object.values(value.checks))),
    );
    const states = new Map(items.map(({ name, state, paused }) => [name, paused ? ('paused' as const) : state]));
    const created = new Map(items.map(({ name, createdMs }) => [name, createdMs]));
    const answerOf = (entry: Entry<StatusPage>): Json<'StatusPage'> => {
      const listed = Object.entries(entry.value.checks);
      return {
        ...pages.answerOf(entry),
        states: Object.fromEntries(listed.map(([shown, check]) => [shown, states.get(check) ?? 'unknown'])),
        createdMs: Object.fromEntries(listed.map(([, check]) => [check, created.get(check) ?? 0])),
        notes: notes.all().get(entry.name) ?? [],
        warnings: listed.flatMap(([, check]) =>
          states.has(check) ? [] : `there is no check ${check}, so the page shows it as unknown`,
        ),
      };
    };
    return { items: entries.map(answerOf), ...completeness };
  }

  async function openNotes(name: string) {
    await ports.caughtUp();
    if (!pages.all().has(name)) throw missingDocument(statusPageKind, name);
    const [all, version] = [notes.all().get(name) ?? [], notes.versionOf(name)];
    function take(id: string): readonly [note: Note, others: readonly Note[]] {
      const note = all.find((each) => each.id === id);
      if (note !== undefined) return [note, all.filter((each) => each !== note)];
      throw notFound('id', `the status page ${name} has no note ${JSON.stringify(id)}`);
    }
    async function save(next: readonly Note[], verb: string, note: Note) {
      await notes.write(name, next, version);
      return changed(note, `${verb} the note ${JSON.stringify(note.text)} on the status page ${name}`);
    }
    // A caller may have chosen a number as an id.
    let number = version + 1;
    while (all.some(({ id }) => id === String(number))) number++;
    return { all, take, save, nextId: String(number) };
  }

  return [
    ...documentRoutes(statusPageKind, {
      completeness: pages.completeness,
      list: () => describe(pages.entries()),
      put: async (name, written, version) =>
        (await describe([await pages.save(name, written, version)])).items[0] as Json<'StatusPage'>,
      async remove(name) {
        await ports.caughtUp();
        // The notes go first, so that a later page with this name does not publish them.
        if (notes.all().has(name)) await notes.remove(name);
        return pages.remove(name);
      },
    }),
    route('POST /api/v1/status-pages/{name}/notes', async ({ params, body }) => {
      const { all, save, nextId } = await openNotes(params.name);
      const id = body.id === undefined ? nextId : checkName(body.id, 'id');
      const before = all.find((each) => each.id === id);
      const note = noteOf(body, id, now(), before?.startMs);
      if (before !== undefined) return save(all.with(all.indexOf(before), note), 'replaced', note);
      // A request is repeated if its answer was lost.
      const isSame = ({ kind, text, startMs, endMs }: Note): boolean =>
        kind === note.kind &&
        text === note.text &&
        endMs === note.endMs &&
        (body.start === undefined ? startMs <= note.startMs : startMs === note.startMs);
      const same = all.find(isSame);
      return same === undefined ? save([...withRoom(all, now()), note], 'published', note) : changed(same, null);
    }),
    route('POST /api/v1/status-pages/{name}/notes/{id}/end', async ({ params }) => {
      const { take, save } = await openNotes(params.name);
      const [note, others] = take(params.id);
      if (note.startMs > now()) throw invalidArgument('id', `the note ${note.id} has not begun: delete it instead`);
      const ended = { ...note, endMs: Math.min(note.endMs ?? now(), now()) };
      return save([...others, ended], 'ended', ended);
    }),
    route('DELETE /api/v1/status-pages/{name}/notes/{id}', async ({ params }) => {
      const { take, save } = await openNotes(params.name);
      const [note, others] = take(params.id);
      return save(others, 'deleted', note);
    }),
  ];
}
