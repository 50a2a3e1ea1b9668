// Rules, silences and receivers as they are stored now.
import { builtInRules } from '../../core/alerts/built-in.ts';
import { parseReceiver, type Receiver } from '../../core/alerts/receiver.ts';
import { parseStoredRule, type Rule } from '../../core/alerts/rule.ts';
import { parseSilence, type Silence } from '../../core/alerts/silence.ts';
import type { StoredDocuments } from '../control/stored-documents.ts';

export interface AlertDocuments {
  /** Includes built-in rules that are not replaced. */
  rules(): ReadonlyMap<string, Rule>;
  silences(): ReadonlyMap<string, Silence>;
  receivers(): ReadonlyMap<string, Receiver>;
}

export function createAlertDocuments({ parsed }: Pick<StoredDocuments, 'parsed'>): AlertDocuments {
  const storedRules = parsed('rule', parseStoredRule);
  let [before, all]: [unknown, ReadonlyMap<string, Rule>] = [null, builtInRules];
  return {
    rules() {
      const current = storedRules();
      if (current !== before) [before, all] = [current, new Map([...builtInRules, ...current])];
      return all;
    },
    silences: parsed('silence', (_, written) => parseSilence(written, null)),
    receivers: parsed('receiver', (_, written) => parseReceiver(written)),
  };
}
