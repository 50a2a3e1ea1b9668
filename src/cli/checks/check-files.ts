// Checks in YAML or JSON files:
//
//   checks:
//     home: https://example.com
//     shop: { url: https://shop.example.com/health, every: 10s, expect: { text: ok } }
//     backup: { heartbeat: 25h }
import { checkKind } from '../../core/checks/stored-check.ts';
import { isObject } from '../../core/is-object.ts';
import { type EntryFormat, formatOf } from '../common/named-entries.ts';

/** The reader of YAML returns every value as it is written, so `true` is a text. */
function bodyOf(written: unknown): unknown {
  if (typeof written === 'string') return { url: written };
  const insecure = isObject(written) ? written['insecure'] : undefined;
  if (typeof insecure !== 'string' || !/^(?:true|false)$/i.test(insecure)) return written;
  return { ...(written as object), insecure: insecure.toLowerCase() === 'true' };
}

const plain = formatOf(checkKind);
export const checkFormat: EntryFormat = { ...plain, parse: (name, written) => plain.parse(name, bodyOf(written)) };
