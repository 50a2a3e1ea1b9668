// The shell commands that install an agent on a host.
import type { Json } from '../../parts/api.ts';

export type Install = Json<'Install'>;

/**
 * If the dashboard has no archive, the commands run an agent from a checkout. Otherwise they download and install it, stop at the first
 * error, and remove their temporary files. These are not in /tmp, because it may be mounted with noexec. The token is never an argument of
 * a process, because other users of the host can see arguments.
 * @param origin the address of the dashboard.
 * @param more further flags of the agent, already quoted for the shell.
 */
export function installScript(
  { brokers, processors, authority }: Install,
  token: string,
  origin: string,
  more: readonly string[] = [],
): string {
  const agent = [`agent --brokers ${brokers.join()}`, ...more].join(' ');
  const secrets = (directory: string) =>
    authority === null
      ? []
      : [`echo ${token} > ${directory}/token`, `echo '${authority.trim()}' > ${directory}/ca.crt`];
  const flags = (directory: string) =>
    authority === null ? '' : ` --certs ${directory} --token-file ${directory}/token`;
  if (processors.length === 0) {
    const prepare = authority === null ? [] : ['mkdir -p -m 700 .vedette', ...secrets('.vedette')];
    return [...prepare, `npx vedette ${agent}${flags('.vedette')}`].join('\n');
  }
  const curl = authority === null ? 'curl' : 'echo "Authorization: Bearer $(cat token)" | curl -H @-';
  // A proxy, or the dashboard itself, may have a public certificate. With `ca.crt`, the curl of some systems trusts no other authority.
  const trust = authority === null ? [] : [`curl -s "${origin}/healthz" > /dev/null || export CURL_CA_BUNDLE=ca.crt`];
  return [
    `(set -e; work=$(mktemp -d "$PWD/vedette.XXXXXX"); cd "$work"; trap 'rm -rf "$work"' EXIT`,
    ...secrets('.'),
    ...trust,
    `answer=$(${curl} -# -w '%{http_code}' -o download "${origin}/download/$(uname -m)")`,
    '[ "$answer" = 200 ] || { cat download; echo; exit 1; }',
    'tar xzf download',
    `$(command -v sudo) vedette/bin/vedette install ${agent}${flags('.')})`,
  ].join('\n');
}
