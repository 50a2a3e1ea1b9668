// Checks in YAML or JSON files:
//
//   checks:
//     home: https://example.com
//     shop: { url: https://shop.example.com/health, every: 10s, expect: { text: ok } }
//     backup: { heartbeat: 25h }
import { newCheckKind, scheduledCheckKind } from '../../../actors/features/checks/schedule.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { type EntryFormat, formatOf } from '../../common/files/named-entries.ts';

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

function fileFormatOf(kind: typeof newCheckKind): EntryFormat {
  const plain = formatOf(kind);
  return { ...plain, parse: (name, written) => plain.parse(name, bodyOf(written)) };
}

/** For `apply`. It leaves an unclear zone to the brokers, which know whether the check has it already. */
export const checkFormat: EntryFormat = fileFormatOf(scheduledCheckKind);
export const newCheckFormat: EntryFormat = fileFormatOf(newCheckKind);
