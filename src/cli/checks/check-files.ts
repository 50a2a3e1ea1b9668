// Checks in YAML or JSON files:
//
//   checks:
//     home: https://example.com
//     shop: { url: https://shop.example.com/health, every: 10s, expect: { text: ok } }
//     backup: { heartbeat: 25h }
import { scheduledCheckKind } from '../../actors/checks/schedule.ts';
import { isObject } from '../../core/is-object.ts';
import { type EntryFormat, formatOf } from '../common/named-entries.ts';

/** The reader of YAML returns every value as it is written, so `true` is a text. */
function bodyOf(written: unknown): unknown {
  if (typeof written === 'string') return { url: written };
  if (!isObject(written)) return written;
  const switches = ['insecure', 'paused'].flatMap((field) => {
    const text = written[field];
    return typeof text === 'string' && /^(?:true|false)$/i.test(text) ? [[field, /^t/i.test(text)]] : [];
  });
  return { ...written, ...Object.fromEntries(switches) };
}

const plain = formatOf(scheduledCheckKind);
export const checkFormat: EntryFormat = { ...plain, parse: (name, written) => plain.parse(name, bodyOf(written)) };
