// Parses the flag --label.
import { invalidArgument } from '../../../core/base/errors.ts';
import { warn } from '../../common/process/log.ts';

/** A label ends at a comma that another `name=` follows, unless that comma is in quotes or braces. */
const LABEL = /[\s,]*([^=,]+)=\s*(?:"([^"]*,[^"]*)"|((?:\{[^{}]*\}|[^])*?))\s*(?:,(?=[\s,]*[^=,]+=)|,*$)/y;

/** @throws VedetteError INVALID_ARGUMENT */
export function hostLabels(text: string): Record<string, string> {
  const labels = new Map<string, string>();
  for (let at = 0; /[^\s,]/.test(text.slice(at)); at = LABEL.lastIndex) {
    LABEL.lastIndex = at;
    const [, name, quoted, plain = ''] = LABEL.exec(text) ?? [];
    if (name === undefined)
      throw invalidArgument('--label', `--label: ${JSON.stringify(text.slice(at).split(',')[0])} should be name=value`);
    const [key, value] = [name.trim(), quoted ?? plain];
    // An error would stop an agent whose service has had these flags for long.
    if ((labels.get(key) ?? value) !== value) warn(`--label has ${key} twice; only ${JSON.stringify(value)} counts`);
    labels.set(key, value);
  }
  return Object.fromEntries(labels);
}
