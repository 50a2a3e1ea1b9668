// What `rule-failing` says about the PrometheusRules of a cluster. Their rules may be missing or out of date, so no evaluation fails.
import { FOLLOWER_HOST, objectBehind } from '../../../core/host/kubernetes/rule-source.ts';
import type { BlindPorts } from './blind-rules.ts';
import type { AlertContext } from '../context.ts';

export type FollowerPorts = BlindPorts & Pick<AlertContext, 'followerProblems'>;

const SILENT = '"vedette alerts follow" is silent, so new and changed PrometheusRules are not applied';
/** Matches the problems of provisioning/cluster-rules.ts. */
const OF_OBJECT = /^PrometheusRule ([^\s:]+)( is applied)?/;

/** Returns errors as `RuleRuns.errors` does. An object's subject is `NAMESPACE/NAME`, and no rule has a slash in its name. */
export function followerErrors(ports: FollowerPorts, alerted: ReadonlySet<string>): Map<string, string | null> {
  const problems = ports.followerProblems();
  const isStored = () => [...ports.rules().values(), ...ports.recordingRules.all()].some(objectBehind);
  if (problems === null && !isStored()) return new Map();
  const errors = new Map<string, string | null>([[FOLLOWER_HOST, problems === null ? SILENT : '']]);
  // A follower that restarts reports nothing at first, which must not end these alerts at once.
  for (const subject of alerted) if (subject.includes('/')) errors.set(subject, problems === null ? null : '');
  for (const problem of problems ?? []) {
    const [, subject = FOLLOWER_HOST, isApplied] = OF_OBJECT.exec(problem) ?? [];
    if (!isApplied && !errors.get(subject)) errors.set(subject, problem);
  }
  return errors;
}
