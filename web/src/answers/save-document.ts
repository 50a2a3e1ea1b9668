// Saves a named document with the version that the form began with, so that it overwrites nobody's change.
// An attempt without an answer may have raised that version, and the next one is then refused. That counts as saved only if the stored
// document has what was sent.
import { ApiError, isTransient } from '../../../src/client/api-error.ts';
import { isSameJson } from '../../../src/core/base/collections.ts';
import { unlessGone } from './change.ts';

/** False if the server hides a secret of the document, or writes a value in another form. */
function has(stored: object, sent: object): boolean {
  const fields = new Map(Object.entries(stored));
  return Object.entries(sent).every(([name, value]) => name === 'version' || isSameJson(value, fields.get(name)));
}

/** @param noun such as "a check". @param read gets the stored document. */
export function createSaver(noun: string, read: (name: string) => Promise<object>) {
  const unanswered = new Set<string>();

  /** @param body has the version 0 for a new document. */
  return async <Body extends { readonly version?: number }, Saved>(
    name: string,
    body: Body,
    put: (body: Body) => Promise<Saved>,
  ): Promise<Saved | { readonly warnings: readonly string[] }> => {
    const wasUnanswered = unanswered.has(name);
    // The page may give up on an attempt that neither resolves nor rejects.
    unanswered.add(name);
    try {
      const saved = await put(body);
      unanswered.delete(name);
      return saved;
    } catch (error) {
      if (!isTransient(error) && !wasUnanswered) unanswered.delete(name);
      if (!(error instanceof ApiError && error.field === 'version')) throw error;
    }
    const stored = wasUnanswered ? await read(name).catch(unlessGone) : undefined;
    if (!stored)
      throw new Error(
        body.version === 0
          ? `There is already ${noun} ${name}. Choose another name.`
          : `Somebody has changed or deleted ${name} meanwhile. Close this dialog, and open it again.`,
      );
    if (!has(stored, body))
      throw new Error(
        `This attempt has changed nothing, because your earlier one or somebody else has saved ${name} meanwhile. Check it on the page.`,
      );
    unanswered.delete(name);
    return { warnings: [] };
  };
}
