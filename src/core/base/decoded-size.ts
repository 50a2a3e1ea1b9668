// The memory that the parts of a request take once they are decoded. Requests are measured by it before they are decoded: JSON in
// json-size.ts, and protobuf in proto-size.ts.
import { VedetteError } from './errors.ts';
import { sizeText } from './text/units.ts';

/** In bytes, as V8 needs them. A text also takes its characters. A list gets room for 17 items with its first one. */
export const DECODED = { object: 64, emptyList: 48, list: 160, text: 24, number: 16 } as const;

/** An HTTP server answers it with 413, and senders do not repeat the request. */
export const tooLargeBody = (message: string): VedetteError =>
  new VedetteError('RESOURCE_EXHAUSTED', message, { field: 'body' });

export const tooManyItems = (bytesMax: number): VedetteError =>
  tooLargeBody(
    `the request has too many items: they would take more than ${sizeText(bytesMax)} of memory. Send fewer in a request`,
  );

/** @throws VedetteError RESOURCE_EXHAUSTED */
export function checkCount(count: number, max: number, what: string): void {
  if (count > max) throw tooLargeBody(`the request has more than ${max} ${what}, the maximum; send fewer`);
}
