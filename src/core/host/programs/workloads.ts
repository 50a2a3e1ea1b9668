// Finds the workload of a Kubernetes pod from the pod's name, so that a program keeps its series when its pods are replaced.
//
//   NAME-HASH-RANDOM       Deployment               NAME-RANDOM    DaemonSet, Job
//   NAME-MINUTES-RANDOM    CronJob                  NAME-NUMBER    StatefulSet
//   NAME-NODE              static pod
//
// Kubernetes uses few characters for these parts, and no vowels. So words such as `redis` and dates are not taken for them.

const RANDOM = /[bcdfghjklmnpqrstvwxz24-9]{5}$/;
/** The hash of a template is a number of 32 bits with other characters for its digits. A CronJob counts minutes from 1970; an index may follow. */
const REVISION = /-(?:[4-9bcdf]{6,10}|(?:2[6-9]|[3-5]\d)\d{6}(?:-\d+)?)$/;
/** A name that would be longer loses what comes before its random part. A CronJob's name leaves room for five digits. */
const POD_NAME_MAX = 63;
const CUT_REVISION = /-(?:[4-9bcdf]{1,10}|(?:2[6-9]|[3-5]\d)\d{3,6}(?:-\d+-)?)$/;
const ORDINAL = /-(?:0|[1-9]\d{0,2})$/;

export function workloadOf(pod: string): string {
  const stem = pod.replace(RANDOM, '');
  const isGenerated = stem !== pod;
  if (isGenerated && pod.length === POD_NAME_MAX && CUT_REVISION.test(stem)) return stem.replace(CUT_REVISION, '');
  if (isGenerated && stem.endsWith('-')) return stem.slice(0, -1).replace(REVISION, '');
  return isGenerated && pod.length === POD_NAME_MAX ? stem : pod.replace(ORDINAL, '');
}

/** @param hostNames the names that the node may have, with or without its domain. */
export function staticWorkloadOf(pod: string, hostNames: readonly string[]): string {
  const [first = pod] = pod.split('.');
  const node = hostNames.map((name) => name.toLowerCase().split('.')[0]).find((name) => first.endsWith(`-${name}`));
  return node === undefined ? pod : first.slice(0, -node.length - 1);
}
