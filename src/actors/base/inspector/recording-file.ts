// Recordings as files: gzipped JSON. The strings in the lists below are indexes into `texts`. The times of faults, of the first transition
// and of the first message count from `fromMs`.
//
//   {"format": "vedette recording", "version": 1, "title", "fromMs", "toMs", "texts": […], "charts": […],
//    "machines":    [[id, kind, chart], …]
//    "transitions": [[id, event, from, to, µs since the last one, the term if there is one], …]
//    "messages":    [[from, to, type, term, µs since the last one was sent, µs under way or -1], …]
//    "faults":      [[kind, from µs, to µs, process, …], …],  "messagesLeftOut": 0,
//    "failures":    [[expectation, evidence, µs, the machine if there is one], …]                  may be missing
//    "noMajority":  [[from µs, to µs, the group if it is a shard], …]}                             may be missing
import { gunzipSync, gzipSync } from 'node:zlib';
import { invalidArgument, systemCode } from '../../../core/base/errors.ts';
import { checkJsonSize } from '../../../core/base/text/json-size.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { limits } from '../../../core/base/limits.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import { withTerm } from '../../../streams/charts/inspector.ts';
import type { Recording } from './recording.ts';

const FORMAT = 'vedette recording';
const VERSION = 1;

type Row = readonly number[];

interface Stored extends Pick<Recording, 'title' | 'charts' | 'messagesLeftOut'> {
  readonly format: string;
  readonly version: number;
  readonly fromMs: number;
  readonly toMs: number;
  readonly texts: readonly string[];
  readonly machines: readonly Row[];
  readonly transitions: readonly Row[];
  readonly messages: readonly Row[];
  readonly faults: readonly Row[];
  readonly failures?: readonly Row[] | undefined;
  readonly noMajority?: readonly Row[] | undefined;
}

export function encodeRecording(recording: Recording): Uint8Array {
  const { title, from, to, charts, messagesLeftOut } = recording;
  const texts = new Map<string, number>();
  const text = (value: string): number => {
    const index = texts.get(value) ?? texts.size;
    texts.set(value, index);
    return index;
  };
  /** Returns a function that converts each time to the microseconds since the previous one. */
  const steps = () => {
    let last = 0;
    return (at: number): number => {
      const now = micros(at - from);
      const step = now - last;
      last = now;
      return step;
    };
  };
  const optional = (value: string | undefined): number[] => (value === undefined ? [] : [text(value)]);
  const [transitionStep, messageStep] = [steps(), steps()];
  const machines = recording.machines.map(({ id, kind, machine }) => [text(id), text(kind), text(machine)]);
  const transitions = recording.transitions.map((transition) => [
    ...[text(transition.id), text(transition.event), text(transition.from), text(transition.to)],
    transitionStep(transition.at),
    ...(transition.term === undefined ? [] : [transition.term]),
  ]);
  const messages = recording.messages.map((message) => [
    ...[text(message.from), text(message.to), text(message.type), message.term, messageStep(message.sentAt)],
    message.arrivedAt === null ? -1 : micros(message.arrivedAt - message.sentAt),
  ]);
  const faults = recording.faults.map((fault) => [
    ...[text(fault.kind), micros(fault.from - from), micros(fault.to - from)],
    ...fault.on.map(text),
  ]);
  const stored: Stored = {
    format: FORMAT,
    version: VERSION,
    title,
    fromMs: from,
    toMs: to,
    failures: recording.failures?.map((one) => [
      text(one.expectation),
      text(one.evidence),
      micros(one.at - from),
      ...optional(one.machine),
    ]),
    noMajority: recording.noMajority?.map((gap) => [
      micros(gap.from - from),
      micros(gap.to - from),
      ...optional(gap.group),
    ]),
    texts: [...texts.keys()],
    charts,
    machines,
    transitions,
    messages,
    faults,
    messagesLeftOut,
  };
  return gzipSync(JSON.stringify(stored));
}

const micros = (ms: number): number => Math.round(ms * 1000);

/** @param path the name of the file in error messages. @throws VedetteError INVALID_ARGUMENT */
export function decodeRecording(bytes: Uint8Array, path: string): Recording {
  const stored = parse(bytes, path);
  if (stored.version > VERSION)
    throw invalidArgument(
      'file',
      `${path} has version ${stored.version}; this program reads recordings up to ${VERSION}`,
    );
  if (!hasAllLists(stored)) throw damaged(path);
  const { title, charts, fromMs: from, toMs: to, texts, messagesLeftOut } = stored;
  const text = (index: number | undefined): string => texts[index ?? -1] ?? '';
  const failures = stored.failures?.map(([name, why, at = 0, machine]) => ({
    expectation: text(name),
    evidence: text(why),
    at: from + at / 1000,
    ...(machine !== undefined && { machine: text(machine) }),
  }));
  const noMajority = stored.noMajority?.map(([began = 0, ended = 0, group]) => ({
    from: from + began / 1000,
    to: from + ended / 1000,
    ...(group !== undefined && { group: text(group) }),
  }));
  let [transitionAt, sent] = [from, from];
  return {
    title,
    from,
    to,
    charts,
    messagesLeftOut,
    ...(failures && { failures }),
    ...(noMajority && { noMajority }),
    machines: stored.machines.map(([id, kind, machine]) => ({
      id: text(id),
      kind: text(kind),
      machine: text(machine),
    })),
    transitions: stored.transitions.map(([id, event, before, after, step = 0, term]) => {
      transitionAt += step / 1000;
      return {
        id: text(id),
        at: transitionAt,
        event: text(event),
        from: text(before),
        to: text(after),
        ...withTerm({ term }),
      };
    }),
    messages: stored.messages.map(([sender, receiver, type, term = 0, step = 0, took = -1]) => {
      sent += step / 1000;
      const arrivedAt = took < 0 ? null : sent + took / 1000;
      return { from: text(sender), to: text(receiver), type: text(type), term, sentAt: sent, arrivedAt };
    }),
    faults: stored.faults.map(([kind, began = 0, ended = 0, ...on]) => ({
      kind: text(kind),
      on: on.map(text),
      from: from + began / 1000,
      to: from + ended / 1000,
    })),
  };
}

function parse(bytes: Uint8Array, path: string): Stored {
  let stored: Partial<Stored> | null;
  try {
    const text = gunzipSync(bytes, { maxOutputLength: limits.inspector.recordingBytesMax }).toString('utf8');
    checkJsonSize(text, 'file', limits.requests.fileBytesMax);
    stored = JSON.parse(text);
  } catch (error) {
    if (systemCode(error) === 'ERR_BUFFER_TOO_LARGE')
      throw invalidArgument('file', `${path} holds more than ${sizeText(limits.inspector.recordingBytesMax)}`);
    stored = null;
  }
  if (stored?.format !== FORMAT) throw damaged(path);
  return stored as Stored;
}

const damaged = (path: string) => invalidArgument('file', `${path} is not a recording, or is damaged`);

function hasAllLists(stored: Partial<Stored>): boolean {
  const { texts, charts, machines, transitions, messages, faults, failures = [], noMajority = [] } = stored;
  const isRow = (row: unknown) => Array.isArray(row) && !row.some(isObject);
  const areRows = (rows: unknown) => Array.isArray(rows) && rows.every(isRow);
  return (
    Array.isArray(texts) &&
    Array.isArray(charts) &&
    [machines, transitions, messages, faults, failures, noMajority].every(areRows)
  );
}
