// Saves a named document with the version that the form began with, so that it overwrites nobody's change.
// An attempt without an answer may have raised that version. The next one then replaces what is there, instead of being refused.
import { ApiError, isTransient } from '../parts/api.ts';
import { unlessGone } from './change.ts';

/** @param noun such as "a check". @param read gets the stored document. */
export function createSaver(noun: string, read: (name: string) => Promise<{ readonly version: number }>) {
  const unanswered = new Set<string>();

  /** @param version 0 for a new document. */
  return async <Saved>(name: string, version: number, put: (version: number) => Promise<Saved>): Promise<Saved> => {
    const expected = unanswered.has(name) ? ((await read(name).catch(unlessGone))?.version ?? 0) : version;
    const wasUnanswered = unanswered.has(name);
    unanswered.add(name);
    try {
      const saved = await put(expected);
      unanswered.delete(name);
      return saved;
    } catch (error) {
      if (isTransient(error) || wasUnanswered) throw error;
      unanswered.delete(name);
      if (!(error instanceof ApiError && error.field === 'version')) throw error;
      throw new Error(
        version === 0
          ? `There is already ${noun} ${name}. Choose another name.`
          : `Somebody has changed or deleted ${name} meanwhile. Close this dialog, and open it again.`,
      );
    }
  };
}
