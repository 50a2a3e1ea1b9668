// Checks in YAML or JSON files:
//
//   checks:
//     home: https://example.com
//     shop: { url: https://shop.example.com/health, every: 10s, expect: { text: ok } }
//     backup: { heartbeat: 25h }
import { checkFields } from '../../core/alerts/fields.ts';
import { checkName } from '../../core/alerts/rule.ts';
import { parseCheck } from '../../core/checks/check.ts';
import { invalidArgument } from '../../core/errors.ts';
import { isObject } from '../../core/is-object.ts';
import type { EntryFormat } from '../common/named-entries.ts';

/** The reader of YAML returns every value as it is written, so `true` is a text. */
function bodyOf(written: unknown): unknown {
  if (typeof written === 'string') return { url: written };
  const insecure = isObject(written) ? written['insecure'] : undefined;
  if (typeof insecure !== 'string' || !/^(?:true|false)$/i.test(insecure)) return written;
  return { ...(written as object), insecure: insecure.toLowerCase() === 'true' };
}

/** An entry is the body for the HTTP API. */
export const checkFormat: EntryFormat<unknown> = {
  noun: 'check',
  entriesIn(content) {
    const entries = checkFields(content ?? {}, ['checks'], 'file of checks')['checks'] ?? {};
    if (isObject(entries)) return Object.entries(entries).map(([name, written]) => [['checks', name], name, written]);
    throw invalidArgument('checks', 'checks must have an entry for each name, such as "shop: https://example.com"');
  },
  parse(name, written) {
    checkName(name);
    const body = bodyOf(written);
    parseCheck(body);
    return body;
  },
  placeOf: ({ field = '' }) => field.split('.'),
};
