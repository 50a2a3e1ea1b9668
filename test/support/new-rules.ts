// Lets a test upgrade to a release that brings built-in rules, whether or not the coming one does.
import { builtInRules } from '../../src/core/alerts/rules/built-in.ts';
import { FEATURES } from '../../src/core/features/control/features.ts';

/** Runs `story` while the rules about these services wait for the newest format. */
export function withNewRules(services: readonly string[], story: () => Promise<void>): () => Promise<void> {
  return async () => {
    const rules = [...builtInRules.values()].filter(
      ({ service, since }) => since === null && services.includes(service),
    );
    for (const rule of rules) Object.assign(rule, { since: FEATURES.at(-1) });
    try {
      await story();
    } finally {
      for (const rule of rules) Object.assign(rule, { since: null });
    }
  };
}
