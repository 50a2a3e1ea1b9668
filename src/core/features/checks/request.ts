// The fields `method` and `body` of a check. No error repeats the body, because it may hold secrets.
import { textOf } from '../../base/fields.ts';
import type { Fields } from '../control/document-kind.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { Expect } from './expect.ts';

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS', 'PROPFIND'];

/** @throws VedetteError INVALID_ARGUMENT */
export function requestOf(json: Fields, { text, absent }: Expect): { readonly method: string; readonly body: string } {
  const body = json['body'] ?? '';
  if (typeof body !== 'string') throw invalidArgument('body', 'body must be a string: put JSON in quotes');
  const method = textOf(json, 'method').trim().toUpperCase() || (body === '' ? 'GET' : 'POST');
  if (!METHODS.includes(method))
    throw invalidArgument(
      'method',
      `method is ${JSON.stringify(json['method'])}; it must be one of ${METHODS.join(', ')}`,
    );
  if (method === 'HEAD' && body + text + absent !== '')
    throw invalidArgument(
      'method',
      'method is HEAD, which sends and gets no body: use GET, or leave out body, expect.text and expect.absent',
    );
  return { method, body };
}
