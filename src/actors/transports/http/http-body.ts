// Reads the body of an HTTP request, up to its limit.
import type { IncomingMessage } from 'node:http';
import { gunzip } from 'node:zlib';
import { checkCount, tooLargeBody } from '../../../core/base/decoded-size.ts';
import { invalidArgument, systemCode, VedetteError } from '../../../core/base/errors.ts';
import { decoded } from '../../../core/base/net/http-url.ts';
import { decodeBody } from '../../../core/base/text/decode-text.ts';
import { parseRequestJson } from '../../../core/base/text/request-json.ts';
import { limits } from '../../../core/base/limits.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import { callerLeft } from '../../../streams/run-work.ts';
import type { BodyKind, Route } from '../../base/api/http-route.ts';
import { unzipInTurn } from './unzip-turns.ts';

const BODY_BYTES_MAX = 1024 * 1024;
/** A body is read up to this many times its limit. A sender that is cut off sees a broken connection instead of the status, and tries again. */
const DISCARD_FACTOR = 16;
const { formFieldsMax, sloppyFieldsMax } = limits.requests;

/** `URLSearchParams` throws and catches an exception for each field that is not UTF-8. A megabyte of those takes seconds. */
export function checkEscapes(fields: string, what: 'query' | 'body'): void {
  if (fields.split('&', sloppyFieldsMax + 1).length > sloppyFieldsMax && decoded(fields) === null)
    throw invalidArgument(
      what,
      `the ${what} has more than ${sloppyFieldsMax} fields, and is not percent-encoded UTF-8`,
    );
}

/** A caller that leaves in the middle of its body is no bug. */
export const readBody = (
  request: IncomingMessage,
  kind: BodyKind,
  unreadable?: Route['unreadable'],
): Promise<unknown> =>
  parseBody(request, kind).catch((error: unknown) => {
    if (error instanceof VedetteError && error.field === 'body') unreadable?.(error);
    throw request.readableAborted && !(error instanceof VedetteError) ? callerLeft() : error;
  });

async function parseBody(request: IncomingMessage, kind: BodyKind): Promise<unknown> {
  if (kind === 'text') return readText(request);
  if (request.method === 'GET' || request.method === 'HEAD' || kind === 'ignored') return undefined;
  const bytesMax = kind === 'bytes' ? limits.protocols.requestBytesMax : BODY_BYTES_MAX;
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request) {
    if (!(chunk instanceof Buffer)) continue;
    bytes += chunk.length;
    if (bytes <= bytesMax) chunks.push(chunk);
    else if (bytes > DISCARD_FACTOR * bytesMax) break;
  }
  if (bytes > bytesMax) throw tooLarge(bytesMax);
  if (bytes === 0) return undefined;
  const sent = Buffer.concat(chunks);
  const isZipped = request.headers['content-encoding']?.toLowerCase() === 'gzip';
  const content = isZipped ? await unzipInTurn(() => unzip(sent, bytesMax)) : sent;
  if (kind === 'bytes') return content;
  if (kind === 'form') {
    const text = content.toString('utf8');
    checkCount(text.split('&', formFieldsMax + 1).length, formFieldsMax, 'fields');
    checkEscapes(text, 'body');
    return new URLSearchParams(text);
  }
  return parseRequestJson(decodeBody(content, request.headers['content-type']));
}

/** Reads the start of a body, and discards the rest. */
async function readText(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes >= BODY_BYTES_MAX) break;
  }
  request.resume();
  return Buffer.concat(chunks).toString('utf8', 0, BODY_BYTES_MAX);
}

const tooLarge = (bytesMax: number): VedetteError =>
  tooLargeBody(`the body must not be larger than ${sizeText(bytesMax)}`);

function unzip(bytes: Buffer, maxOutputLength: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    gunzip(bytes, { maxOutputLength }, (error, whole) => {
      if (error === null) resolve(whole);
      else if (systemCode(error) === 'ERR_BUFFER_TOO_LARGE') reject(tooLarge(maxOutputLength));
      else reject(invalidArgument('body', 'the body is not compressed with gzip, as Content-Encoding says'));
    });
  });
}
