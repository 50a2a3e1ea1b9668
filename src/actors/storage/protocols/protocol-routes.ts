// The HTTP routes for samples from other programs: Prometheus's remote write, and OTLP. They read only the headers.
import { errorJson, hasCode, invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { opentelemetry, vedette } from '../../../core/data/proto/proto.ts';
import { type HttpRequest, reply, type Route } from '../../base/api/http-route.ts';
import { route } from '../../base/api/route.ts';
import type { SampleIntake } from './sample-intake.ts';
import { addressIn } from './writers.ts';

const { ExportMetricsServiceResponse, Status } = opentelemetry.proto.collector.metrics.v1;
const { WriteFormat } = vedette.v1;

const PROTOBUF = 'application/x-protobuf';
/** By the parameter `proto` of the Content-Type. */
const MESSAGES = new Map([
  ['prometheus.WriteRequest', WriteFormat.REMOTE_WRITE_1],
  ['io.prometheus.write.v2.Request', WriteFormat.REMOTE_WRITE_2],
]);

const isJson = (headers: HttpRequest['headers']): boolean =>
  /^application\/json\b/i.test(String(headers['content-type']));

/** The address only tells two servers apart, and gives no rights. So the header of any proxy is trusted. */
const senderAddressOf = ({ headers, connection }: Omit<HttpRequest, 'params'>): string =>
  String(headers['x-forwarded-for'] ?? '')
    .split(',')[0]
    ?.trim() || addressIn(connection);

export function protocolRoutes(intake: Pick<SampleIntake, 'write'>): Route[] {
  const write = (
    format: vedette.v1.WriteFormat,
    { body, caller, signal, connection }: Omit<HttpRequest, 'params'>,
    senderAddress = '',
  ) =>
    intake.write(
      { format, body: body instanceof Uint8Array ? body : null, senderAddress },
      { hosts: caller?.hosts ?? [], signal, connection },
    );
  /** The broker counts the request for its alert, and answers with the same error. */
  const noteUnreadable =
    (format: vedette.v1.WriteFormat): NonNullable<Route['unreadable']> =>
    ({ message }) =>
      void intake.write({ format, unreadable: message }, {}).catch(() => {});
  const remoteWrite = route('POST /prometheus/api/v1/write', async (request) => {
    // After these two errors, a sender may try another format, as vmagent does. So they raise no alert.
    const wrongEncoding = encodingError(request.headers, 'snappy');
    if (wrongEncoding !== null) throw wrongEncoding;
    const advice = adviceFor(request.headers);
    const written = write(remoteWriteFormat(request.headers), request, senderAddressOf(request));
    const answer = await written.catch((error: unknown) => {
      const isTooLarge = hasCode(error, 'RESOURCE_EXHAUSTED') && error.field === 'body';
      if (!(error instanceof VedetteError && (isTooLarge || error.code === 'INVALID_ARGUMENT'))) throw error;
      throw new VedetteError(error.code, error.message + advice, { field: error.field ?? 'body' });
    });
    // A sender of version 2.0 takes an answer without these for one from a receiver that has not understood it.
    const headers = {
      'X-Prometheus-Remote-Write-Samples-Written': String(answer.stored ?? 0),
      'X-Prometheus-Remote-Write-Histograms-Written': String(answer.histograms ?? 0),
      // Prometheus logs an error for each request whose exemplars are not confirmed.
      'X-Prometheus-Remote-Write-Exemplars-Written': String(answer.exemplars ?? 0),
    };
    if (!answer.rejected) return reply({ status: 200, headers, body: {} });
    // The specification forbids a sender to repeat a request after this error. It logs the message.
    return reply({
      status: 400,
      headers,
      body: { error: errorJson(invalidArgument('timeseries', problemOf(answer) + advice)) },
    });
  });
  return [
    { ...remoteWrite, unreadable: noteUnreadable(WriteFormat.REMOTE_WRITE_1) },
    {
      unreadable: noteUnreadable(WriteFormat.OTLP_PROTOBUF),
      ...route('POST /otlp/v1/metrics', async (request) => {
        const { headers } = request;
        const wrongEncoding = encodingError(headers, 'gzip');
        if (wrongEncoding !== null) {
          noteUnreadable(WriteFormat.OTLP_PROTOBUF)(wrongEncoding);
          throw wrongEncoding;
        }
        const format = isJson(headers) ? WriteFormat.OTLP_JSON : WriteFormat.OTLP_PROTOBUF;
        const answer = otlpAnswer(await write(format, request));
        if (isJson(headers)) return ExportMetricsServiceResponse.toObject(answer);
        const bytes = ExportMetricsServiceResponse.encode(answer).finish();
        return reply({ status: 200, contentType: PROTOBUF, body: bytes });
      }),
      // OTLP expects errors as a Status. An OpenTelemetry Collector logs the message.
      describeError: (message, headers) =>
        isJson(headers) ? { body: { message } } : { contentType: PROTOBUF, body: Status.encode({ message }).finish() },
    },
  ];
}

/** Says how many samples were rejected, and why. Without any, the message is a warning. */
export function otlpAnswer(answer: vedette.v1.IWriteResponse): InstanceType<typeof ExportMetricsServiceResponse> {
  if (!answer.rejected && !answer.warning) return ExportMetricsServiceResponse.create();
  const errorMessage = [answer.rejected && problemOf(answer), answer.warning].filter(Boolean).join('; ');
  return ExportMetricsServiceResponse.create({
    partialSuccess: { rejectedDataPoints: answer.rejected ?? 0, errorMessage },
  });
}

const problemOf = ({ rejected, reason }: vedette.v1.IWriteResponse): string =>
  `${rejected} ${rejected === 1 ? 'sample was' : 'samples were'} not stored: ${reason}. All others were stored`;

/** Telegraf repeats a batch after any error, and newer ones wait behind it. Its users may have changed its User-Agent. */
const adviceFor = (headers: HttpRequest['headers']): string =>
  /^(?:Prometheus|vmagent|Alloy|Grafana|OpenTelemetry|otelcol)/i.test(String(headers['user-agent']))
    ? ''
    : '. Do not send this request again; in Telegraf, set non_retryable_statuscodes = [400, 413]';

/** The server answers it with 415, after which a sender may try another format. */
const unsupported = (field: string, message: string): VedetteError =>
  new VedetteError('UNIMPLEMENTED', message, { field });

/** The server has already undone gzip. */
function encodingError(headers: HttpRequest['headers'], usual: 'snappy' | 'gzip'): VedetteError | null {
  const encoding = String(headers['content-encoding'] ?? '');
  if (['', 'identity', 'gzip', usual].includes(encoding.toLowerCase())) return null;
  return unsupported('Content-Encoding', `Content-Encoding is ${JSON.stringify(encoding)}; use ${usual}`);
}

function remoteWriteFormat(headers: HttpRequest['headers']): vedette.v1.WriteFormat {
  const [, message] = /;\s*proto="?([^\s;"]*)/i.exec(String(headers['content-type'])) ?? [];
  const format = message === undefined ? WriteFormat.REMOTE_WRITE_1 : MESSAGES.get(message);
  if (format !== undefined) return format;
  const known = [...MESSAGES.keys()].join(' or ');
  throw unsupported('Content-Type', `Content-Type names the message ${JSON.stringify(message)}; use ${known}`);
}
