// The HTTP routes for samples from other programs: Prometheus's remote write, and OTLP.
import { describeError, invalidArgument } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import { opentelemetry, vedette } from '../../core/proto.ts';
import { reportFromOtlp } from '../../core/protocols/otlp-metrics.ts';
import { reportFromRemoteWrite, reportFromRemoteWrite2 } from '../../core/protocols/remote-write.ts';
import { uncompressSnappy } from '../../core/protocols/snappy.ts';
import type { Report } from '../../core/protocols/reported-series.ts';
import { hostCheck } from '../access/tokens.ts';
import { type HttpRequest, reply, type Route } from '../api/http-route.ts';
import type { SampleForwarder } from './sample-forwarder.ts';
import { route } from '../api/route.ts';

const { ExportMetricsServiceRequest, ExportMetricsServiceResponse, Status } = opentelemetry.proto.collector.metrics.v1;
export type OtlpRequest = InstanceType<typeof ExportMetricsServiceRequest>;
export type OtlpResponse = InstanceType<typeof ExportMetricsServiceResponse>;

const PROTOBUF = 'application/x-protobuf';
const isJson = (headers: HttpRequest['headers']): boolean =>
  /^application\/json\b/i.test(String(headers['content-type']));

export function protocolRoutes(forwarder: SampleForwarder): Route[] {
  return [
    route('POST /prometheus/api/v1/write', async ({ body, headers, caller }) => {
      if (/io\.prometheus\.write\.v2/.test(String(headers['content-type'])))
        throw invalidArgument(
          'Content-Type',
          'remote write 2.0 is not supported; set protobuf_message: prometheus.WriteRequest',
        );
      const report = readRemoteWrite(bytesOf(body));
      checkHosts(report, caller?.hosts);
      const { rejected, problem } = await storeReport(forwarder, report);
      // The sender does not repeat a request after this error. It logs the message.
      if (rejected > 0) throw invalidArgument('timeseries', problem);
      return {};
    }),
    {
      ...route('POST /otlp/v1/metrics', async ({ body, headers, caller }) => {
        const answer = await storeOtlp(forwarder, readOtlp(bytesOf(body), isJson(headers)), caller?.hosts);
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

/**
 * Stores all valid samples. The response says how many were rejected, and why.
 * @param hosts the hosts that the caller may report for; all if it is missing or empty.
 */
export async function storeOtlp(
  forwarder: SampleForwarder,
  request: OtlpRequest,
  hosts?: readonly string[],
): Promise<OtlpResponse> {
  const report = reportFromOtlp(request);
  checkHosts(report, hosts);
  const { rejected, problem } = await storeReport(forwarder, report);
  if (rejected === 0) return ExportMetricsServiceResponse.create();
  return ExportMetricsServiceResponse.create({
    partialSuccess: { rejectedDataPoints: rejected, errorMessage: problem },
  });
}

export async function storeBody(
  forwarder: SampleForwarder,
  { format, body, hosts, noHeartbeats }: vedette.v1.IWriteRequest,
  tokenHosts?: readonly string[],
): Promise<vedette.v1.IWriteResponse> {
  const { OTLP_JSON, OTLP_PROTOBUF, REMOTE_WRITE_2 } = vedette.v1.WriteFormat;
  const report =
    format === OTLP_JSON || format === OTLP_PROTOBUF
      ? reportFromOtlp(readOtlp(bytesOf(body), format === OTLP_JSON))
      : readRemoteWrite(bytesOf(body), format === REMOTE_WRITE_2 ? reportFromRemoteWrite2 : reportFromRemoteWrite);
  checkHosts(report, tokenHosts);
  checkHosts(report, hosts ?? []);
  const refused = await forwarder.store(report.series, noHeartbeats ? 'computed' : 'reported');
  const stored = report.series.reduce((sum, { times }) => sum + times.length, -refused.samples);
  return { stored, rejected: report.rejected + refused.samples, reason: report.reason || refused.reason };
}

function checkHosts({ series }: Report, hosts: readonly string[] = []): void {
  const check = hostCheck(hosts);
  for (const { host } of series) check(host);
}

/** Stores the valid samples. Returns the number of the others, and says why they were not stored. */
async function storeReport(forwarder: SampleForwarder, report: Report): Promise<{ rejected: number; problem: string }> {
  const refused = await forwarder.store(report.series);
  const rejected = report.rejected + refused.samples;
  const reasons = [report.reason, refused.reason].filter((reason) => reason !== '').join('; ');
  const samples = rejected === 1 ? 'sample was' : 'samples were';
  return { rejected, problem: `${rejected} ${samples} not stored: ${reasons}. All others were stored` };
}

const bytesOf = (body: unknown): Uint8Array => (body instanceof Uint8Array ? body : new Uint8Array(0));

function readRemoteWrite(body: Uint8Array, read = reportFromRemoteWrite): Report {
  try {
    return read(uncompressSnappy(body, limits.protocols.requestBytesMax));
  } catch (error) {
    throw invalidArgument('body', `the body is not a WriteRequest compressed with Snappy: ${describeError(error)}`);
  }
}

function readOtlp(body: Uint8Array, json: boolean): OtlpRequest {
  try {
    if (!json) return ExportMetricsServiceRequest.decode(body);
    return ExportMetricsServiceRequest.fromObject(JSON.parse(new TextDecoder().decode(body)) as object);
  } catch (error) {
    throw invalidArgument('body', `the body is not an ExportMetricsServiceRequest: ${describeError(error)}`);
  }
}
