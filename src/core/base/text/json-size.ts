// Measures JSON from outside before it is parsed. `JSON.parse` cannot pause or stop, and code that walks through a value overflows the stack
// if the value is nested deeply enough.
import { checkCount, DECODED, tooManyItems } from '../decoded-size.ts';
import { invalidArgument } from '../errors.ts';
import { limits } from '../limits.ts';
import { finish, SLICE, type Work } from '../work.ts';

const [QUOTE, COMMA, BACKSLASH] = [0x22, 0x2c, 0x5c];
const [LIST, LIST_END, OBJECT, OBJECT_END] = [0x5b, 0x5d, 0x7b, 0x7d];
/** An object in a list is parsed, and then converted or checked, which makes a larger one. */
const LISTED_OBJECT = 4 * DECODED.object;
const VALUE = 2 * DECODED.number;

const { depthMax, jsonBytesMax, listItemsMax } = limits.requests;

/**
 * Returns the bytes of memory without the characters of texts, or any number above `max` if there are more. It does not check the syntax.
 * @throws VedetteError INVALID_ARGUMENT if the nesting is too deep; RESOURCE_EXHAUSTED for a list that is too long.
 */
export function* jsonSize(text: string, max: number, field = 'body', itemsMax: number = listItemsMax): Work<number> {
  const open: { readonly code: number; commas: number }[] = [];
  let [size, isInText] = [0, false];
  for (let at = 0; at < text.length && size <= max; yield SLICE)
    for (const end = Math.min(text.length, at + 4 * SLICE); at < end; at++) {
      const code = text.charCodeAt(at);
      if (code === QUOTE) isInText = !isInText;
      else if (isInText) at += Number(code === BACKSLASH);
      else if (code === COMMA) {
        size += VALUE;
        const list = open.at(-1);
        if (list !== undefined) checkCount(++list.commas + 1, itemsMax, 'items in one list');
      } else if (code === LIST_END || code === OBJECT_END) open.pop();
      else if (code === LIST || code === OBJECT) {
        size += code === OBJECT && open.at(-1)?.code === LIST ? LISTED_OBJECT : DECODED.object;
        if (open.push({ code, commas: 0 }) > depthMax)
          throw invalidArgument(field, `lists and objects are nested more than ${depthMax} deep, which is the maximum`);
      }
    }
  return size;
}

/** Call it before `JSON.parse`. @throws VedetteError RESOURCE_EXHAUSTED for too many items; INVALID_ARGUMENT for deep nesting. */
export function checkJsonSize(text: string, field: string, max: number = jsonBytesMax): void {
  if (finish(jsonSize(text, max, field, Number.POSITIVE_INFINITY)) > max) throw tooManyItems(max);
}
