// To be deleted with its last import.
import { builtInRules } from '../built-in.ts';

export const THING_RULES = new Map(
  [...builtInRules]
    .filter(([, rule]) => rule.isSparse)
    .map(([name, rule]) => [name, { reasons: rule.reasons || undefined }]),
);
