// What files of rules and receivers contain, once they are read (src/cli/manage/alerts/rule-file.ts).
import type { ReadIntegration } from '../../../core/alerts/alertmanager/read-receivers.ts';
import { routeTreeKind } from '../../../core/alerts/alertmanager/route-tree.ts';
import { inhibitionKind } from '../../../core/alerts/inhibitions/inhibition.ts';
import { receiverKind, ruleKind } from '../../../core/alerts/kinds.ts';
import type { RuleJson } from '../../../core/alerts/rules/rule.ts';
import { recordingRuleKind } from '../../../core/alerts/rules/recording-rule.ts';
import type { ImportedRule } from './prometheus-rules.ts';

/** The kind of each section of a file. */
export const KINDS = {
  receivers: receiverKind,
  rules: ruleKind,
  recording: recordingRuleKind,
  inhibitions: inhibitionKind,
  routes: routeTreeKind,
};
export type Section = keyof typeof KINDS;

/** The contents of one or more files. */
export interface RuleFile extends Readonly<Record<Section, Map<string, RuleJson>>> {
  readonly imported: ImportedRule[];
  /** Present if one of the files is an alertmanager.yml. `losses` are the lines of `ignored` that cost a message, or make one wrong. */
  alertmanager?: { readonly integrations: readonly ReadIntegration[]; readonly losses: readonly string[] };
  /** The time zone of that Alertmanager; by default that of this process. */
  readonly localZone?: string | undefined;
  /** Changes each document before it is read. */
  readonly prepare?: ((content: unknown) => unknown) | undefined;
  /** The interval of recording rules whose group has none. */
  readonly recordEveryMs: number;
  /** The files and resources with groups of Prometheus, as the stored rules name them. */
  readonly sources: Set<string>;
  /** `FILE:LINE: what is wrong`. */
  readonly problems: string[];
  /** Warnings that brokers would give, too. */
  readonly warnings: string[];
  /** Warnings about parts that brokers do not see. */
  readonly ignored: string[];
}

export const emptyRuleFile = (recordEveryMs = 60_000): RuleFile => ({
  recordEveryMs,
  inhibitions: new Map(),
  routes: new Map(),
  ...{ rules: new Map(), receivers: new Map(), recording: new Map(), imported: [], sources: new Set() },
  ...{ problems: [], warnings: [], ignored: [] },
});
