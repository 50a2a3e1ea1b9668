// Takes the samples of other programs: bodies of remote write and OTLP, and the results of recording rules.
//
//   body ─▶ parser ─▶ blocks and columns ─▶ records ─▶ sink ─▶ acknowledged by a quorum ─▶ answer
//
// Invariant: UNAVAILABLE depends on the brokers and on other requests, never on the request itself. Senders repeat such a request for ever.
import { describeError, invalidArgument, unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { AcceptedTimes, InternSchema } from '../../../core/data/model/frame-check.ts';
import type { SampleRecord } from '../../../core/data/model/frame.ts';
import type { HostId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import type { Attempt, Delta } from '../../../core/data/protocols/otlp-deltas.ts';
import { readOtlpMetrics } from '../../../core/data/protocols/otlp-metrics.ts';
import { decodeOtlp, measureOtlp } from '../../../core/data/protocols/otlp-request.ts';
import type { Refused } from '../../../core/data/protocols/refusals.ts';
import { readRemoteWrite } from '../../../core/data/protocols/remote-write.ts';
import type { ReportedSeries } from '../../../core/data/protocols/reported-series.ts';
import type { ReportingHosts } from '../../../core/data/protocols/reporting-hosts.ts';
import { SampleBatch } from '../../../core/data/protocols/sample-batch.ts';
import { SeriesBlocks } from '../../../core/data/protocols/series-blocks.ts';
import { snappyLength } from '../../../core/data/protocols/snappy.ts';
import { MalformedMessage } from '../../../core/data/protocols/wire-reader.ts';
import type { DefinitionPool } from '../../../core/data/series/definition-pool.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import type { Work } from '../../../core/base/work.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { createQueryQueue } from '../../../streams/concurrency.ts';
import type { Random } from '../../../streams/random.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { runWork, whenAborted } from '../../../streams/run-work.ts';
import { createRequestIds } from './request-ids.ts';
import { TOKEN_HOST_LENGTH_MAX, TOKEN_HOSTS_MAX } from '../../base/api/caller.ts';
import type { CallContext } from '../../base/api/monitor-service.ts';
import { uncompressSnappy } from '../../base/stores/snappy.ts';
import type { RefusedSamples } from '../../cluster/shard/row-proposal.ts';
import { moved, type Origin, originOf, type WriterPorts } from './writers.ts';

/** The samples of a request that were not stored. */
interface Refusal {
  readonly samples: number;
  /** The reason for the first of them; '' if there is none. */
  readonly reason: string;
}

/** Brings samples to the brokers that store them. */
export interface SampleSink {
  acceptedTimes(): AcceptedTimes;
  /**
   * Resolves when a quorum has the samples, except those that were refused.
   * @param sender names the connection that they came from.
   * @throws VedetteError UNAVAILABLE, or the reason of `signal`.
   */
  store(
    records: readonly SampleRecord[],
    deltas: readonly Delta[],
    signal: AbortSignal,
    sender?: string,
  ): Promise<RefusedSamples | null>;
}

/** Both methods throw VedetteError UNAVAILABLE if the brokers take too long, or too many samples are waiting. Trying again is harmless. */
export interface SampleIntake {
  /** See `Write` in monitor.proto. */
  write(
    request: vedette.v1.IWriteRequest,
    caller: Pick<CallContext, 'hosts' | 'signal' | 'connection'>,
    /** These replace the times of the sink, and the listener of the ports. */
    own?: Pick<Request, 'times' | 'refused'>,
  ): Promise<vedette.v1.IWriteResponse>;
  /** Stores the results of recording rules. They do not show that their hosts are alive. */
  storeComputed(series: readonly ReportedSeries[]): Promise<Refusal>;
  /** The memory of the series that it knows. */
  readonly known: Pick<SeriesBlocks, 'bytes' | 'definitionBytes'>;
  stop(): void;
}

export interface SampleIntakePorts {
  readonly sink: SampleSink;
  /** Is told which hosts report. */
  readonly hosts: ReportingHosts;
  readonly writers?: WriterPorts;
  readonly intern: InternSchema;
  /** The pool of the cache behind `intern`. Without it, the intake has its own. */
  readonly definitions?: DefinitionPool;
  readonly clock: Clock;
  readonly random: Random;
  /** The limit of this process's heap, if it is known. */
  readonly heapBytes?: number | undefined;
  readonly isImport?: boolean;
  /** True if the leaders of the shards keep the senders of OTLP apart. They do not for an import, or while a broker of 0.7.0 may lead. */
  readonly namesSenders?: () => boolean;
  /** See `SampleBatchPorts`. */
  readonly holdsHostLabels?: () => boolean;
  /** Is told what is lost for good: not a request that fails with UNAVAILABLE, because its sender tries again. */
  readonly refused?: ((refused: Refused) => void) | undefined;
}

interface Taken extends Refusal {
  readonly stored: number;
  readonly histograms: number;
  readonly exemplars: number;
  readonly warning: string;
}

interface Request {
  /** The memory that its body takes. */
  readonly bytes: number;
  /** Returns the memory that `read` takes for the decoded body, if it decodes it. */
  readonly measure?: () => Work<number>;
  readonly read: (batch: SampleBatch) => Work<void>;
  readonly checkHost: (host: HostId) => void;
  readonly place?: Origin['place'];
  readonly showsLife: boolean;
  readonly attempt?: Attempt | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly sender?: string | undefined;
  readonly times?: AcceptedTimes | undefined;
  readonly refused?: SampleIntakePorts['refused'];
}

const { REMOTE_WRITE_1, REMOTE_WRITE_2, OTLP_PROTOBUF, OTLP_JSON } = vedette.v1.WriteFormat;
const { requestBytesMax, waitingBytesMax, waitingSamplesMax, sweepEveryMs, largeBytes, cacheBytesMax, heapShare } =
  limits.protocols;

/** `waitingBytesMax` limits the requests that wait. */
const oneAtATime = () => createQueryQueue({ atOnce: 1, waitingMax: Number.POSITIVE_INFINITY });

/** What depends on the formats that the cluster has turned on so far. */
const formatsOf = (ports: SampleIntakePorts) => ({
  namesSenders: ports.namesSenders?.() === true,
  holdsHostLabels: ports.holdsHostLabels?.(),
});

export function createSampleIntake(ports: SampleIntakePorts): SampleIntake {
  const { sink, hosts, intern, clock, random, isImport, heapBytes = Number.POSITIVE_INFINITY } = ports;
  const newBytesMax = Math.floor(heapShare * heapBytes);
  const blocks = new SeriesBlocks(
    random.integer(0, 0xffff_ffff),
    Math.min(cacheBytesMax, newBytesMax),
    ports.definitions,
  );
  const [small, large] = [oneAtATime(), oneAtATime()];
  const open = new Set<AbortController>();
  const withId = createRequestIds(clock, random.fork('requests'));
  const waiting = { bytes: 0, samples: 0 };
  let sweep: Promise<void> | null = null;

  const sweeps = repeat(clock, sweepEveryMs, () => {
    if (sweep !== null || blocks.bytes === 0) return;
    sweep = runWork(blocks.sweep(), clock).finally(() => {
      sweep = null;
    });
  });

  function* recordsOf({ read }: Request, batch: SampleBatch): Work<readonly SampleRecord[]> {
    yield* read(batch);
    return yield* batch.records(intern);
  }

  /** Decoded bodies take turns, or many small requests would fill the memory together. There is one thread anyway. */
  async function readInTurn(
    request: Request,
    batch: SampleBatch,
    signal: AbortSignal,
  ): Promise<readonly SampleRecord[]> {
    const read = () => runWork(recordsOf(request, batch), clock, signal);
    if (request.measure === undefined) return read();
    return ((await runWork(request.measure(), clock, signal)) > largeBytes ? large : small)(read, signal);
  }

  async function take(request: Request): Promise<Taken> {
    if (waiting.samples >= waitingSamplesMax || waiting.bytes >= waitingBytesMax)
      throw unavailable(`${open.size} requests with ${waiting.samples} samples are waiting for the brokers`, 1_000);
    const own = new AbortController();
    const stopListening = whenAborted(request.signal, (reason) => own.abort(reason));
    let counted = 0;
    open.add(own);
    waiting.bytes += request.bytes;
    try {
      const { checkHost, attempt } = request;
      const times = request.times ?? sink.acceptedTimes();
      const batch = new SampleBatch({ blocks, times, checkHost, attempt, newBytesMax, isImport, ...formatsOf(ports) });
      const sent = await readInTurn(request, batch, own.signal);
      const placing = request.place?.(sent, batch.deltas) ?? null;
      const ids = placing && (await placing);
      const records = moved(sent, ids);
      if (request.showsLife) hosts.note(batch, clock.monotonic(), ids);
      counted = batch.accepted + batch.parts;
      waiting.samples += counted;
      const taken = takenOf(batch, await sink.store(records, moved(batch.deltas, ids), own.signal, request.sender));
      for (const refused of batch.refusals.all) request.refused?.(refused);
      return taken;
    } finally {
      stopListening();
      open.delete(own);
      waiting.bytes -= request.bytes;
      waiting.samples -= counted;
    }
  }

  return {
    known: blocks,
    async write(request, caller, own) {
      const response = await withId(request, (whole) =>
        write(take, ports.writers ?? {}, whole, caller, { refused: ports.refused, ...own }),
      );
      // Agents of 0.7.0 send native histograms only after an answer with this field.
      return { storesHistograms: true, ...response };
    },
    storeComputed: (series) =>
      take({
        bytes: 0,
        read: (batch) => batch.addSeries(series),
        checkHost() {},
        showsLife: false,
        refused({ cause, count, reason }) {
          const named = `in the results of a recording rule or a check: ${reason}`;
          ports.refused?.({ cause: cause === 'series-limit' ? cause : 'computed', count, reason: named });
        },
      }),
    stop() {
      sweeps.cancel();
      for (const request of open) request.abort(unavailable('this process is stopping'));
    },
  };
}

/** Adds what the leaders have refused to the refusals of the batch. */
function takenOf(batch: SampleBatch, refused: RefusedSamples | null): Taken {
  const { refusals, exemplars, warning } = batch;
  const { samples = 0, histograms = 0, message = '', isLate } = refused ?? {};
  refusals.add(isLate === true ? 'too-old' : 'series-limit', samples, message);
  return {
    stored: batch.accepted - (samples - histograms),
    histograms: batch.histograms - histograms,
    exemplars,
    warning: warning || (samples === 0 ? message : ''),
    samples: refusals.count,
    reason: refusals.reason,
  };
}

/** After these errors, a sender drops its request. */
const FINAL_CODES = new Set(['INVALID_ARGUMENT', 'RESOURCE_EXHAUSTED', 'PERMISSION_DENIED']);

async function write(
  take: (request: Request) => Promise<Taken>,
  writers: WriterPorts,
  request: vedette.v1.IWriteRequest,
  caller: Parameters<SampleIntake['write']>[1],
  own: Pick<Request, 'times' | 'refused'>,
): Promise<vedette.v1.IWriteResponse> {
  const { format, body, moreBodies, hosts: allowed, noHeartbeats, unreadable } = request;
  const way = format === OTLP_JSON || format === OTLP_PROTOBUF ? 'OTLP' : 'remote write or a scrape';
  const refused = (one: Refused) => own.refused?.({ ...one, reason: `of ${way}: ${one.reason}` });
  try {
    if (unreadable) throw invalidArgument('body', unreadable);
    const origin = originOf(writers, request, caller, [caller.hosts ?? [], checkedPatterns(allowed ?? [])]);
    const { stored, samples, reason, histograms, exemplars, warning } = await take({
      ...readerOf(format ?? REMOTE_WRITE_1, body ?? new Uint8Array(0), moreBodies ?? []),
      ...origin,
      showsLife: noHeartbeats !== true,
      attempt: { requestId: request.requestId ?? 0, isRepeat: request.isRepeat === true },
      signal: caller.signal,
      sender: caller.connection,
      times: own.times,
      refused,
    });
    return {
      stored,
      rejected: samples,
      reason,
      ...(histograms > 0 && { histograms }),
      ...(exemplars > 0 && { exemplars }),
      ...(warning && { warning }),
    };
  } catch (error) {
    if (error instanceof VedetteError && FINAL_CODES.has(error.code))
      refused({ cause: 'request', count: 1, reason: error.message });
    throw error;
  }
}

function checkedPatterns(hosts: readonly string[]): readonly string[] {
  if (hosts.length <= TOKEN_HOSTS_MAX && hosts.every(({ length }) => length <= TOKEN_HOST_LENGTH_MAX)) return hosts;
  throw invalidArgument(
    'hosts',
    `give at most ${TOKEN_HOSTS_MAX} hosts, of at most ${TOKEN_HOST_LENGTH_MAX} characters`,
  );
}

function readerOf(
  format: vedette.v1.WriteFormat,
  body: Uint8Array,
  more: readonly Uint8Array[],
): Pick<Request, 'bytes' | 'measure' | 'read'> {
  const { moreBodiesMax } = limits.protocols;
  const isJson = format === OTLP_JSON;
  const isOtlp = isJson || format === OTLP_PROTOBUF;
  if (more.length > (isOtlp ? 0 : moreBodiesMax))
    throw invalidArgument(
      'more_bodies',
      `there are ${more.length}; remote write may have ${moreBodiesMax}, and OTLP none`,
    );
  if (isOtlp)
    return {
      bytes: body.length,
      measure: () => measureOtlp(body, isJson),
      read: (batch) => readOtlp(body, isJson, batch),
    };
  if (format !== REMOTE_WRITE_1 && format !== REMOTE_WRITE_2)
    throw invalidArgument('format', `the format ${String(format)} is unknown; use a value of WriteFormat`);
  const version = format === REMOTE_WRITE_1 ? 1 : 2;
  const bodies = [body, ...more];
  const length = bodies.reduce((sum, one) => sum + orInvalid(version, () => snappyLength(one)), 0);
  if (length > requestBytesMax) {
    const message = `the decompressed body has ${length} bytes; the maximum is ${sizeText(requestBytesMax)}. Send fewer samples in a request`;
    throw new VedetteError('RESOURCE_EXHAUSTED', message, { field: 'body' });
  }
  return { bytes: length, read: (batch) => readBodies(bodies, version, batch) };
}

function* readBodies(bodies: readonly Uint8Array[], version: 1 | 2, batch: SampleBatch): Work<void> {
  for (const body of bodies) yield* readCompressed(body, version, batch);
}

function notRemoteWrite(version: 1 | 2, error: unknown): VedetteError {
  const message = version === 1 ? 'a WriteRequest' : 'an io.prometheus.write.v2.Request';
  return invalidArgument('body', `the body is not ${message} compressed with Snappy: ${describeError(error)}`);
}

function orInvalid<T>(version: 1 | 2, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof MalformedMessage ? notRemoteWrite(version, error) : error;
  }
}

function* readCompressed(body: Uint8Array, version: 1 | 2, batch: SampleBatch): Work<void> {
  const message = orInvalid(version, () => uncompressSnappy(body));
  yield message.length / 10;
  try {
    yield* readRemoteWrite(message, version, batch);
  } catch (error) {
    throw error instanceof MalformedMessage ? notRemoteWrite(version, error) : error;
  }
}

function* readOtlp(body: Uint8Array, isJson: boolean, batch: SampleBatch): Work<void> {
  const resourceMetrics = yield* decodeOtlp(body, isJson, batch);
  yield* readOtlpMetrics({ resourceMetrics }, batch);
}
