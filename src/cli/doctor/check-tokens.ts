// The part of `vedette doctor` that names the tokens of agents which can do more than serve their hosts.
import { excessOf } from '../../actors/cluster/access/agent-rights.ts';
import { hasExpired } from '../../actors/cluster/access/tokens.ts';
import { groupBy } from '../../core/base/collections.ts';
import type { AskBrokers } from '../common/ask-brokers.ts';
import type { Finding } from './doctor.ts';

const about = 'tokens';
const ADVICE = [
  'Give each host a token from "Add a host". Then revoke the old one: vedette tokens revoke ID',
  "For a server's own agent, revoke its token, and run: sudo vedette install server",
  "For a program that reports for all hosts, run: vedette tokens create --role agent --hosts '*'",
  'The agents of the Helm chart share one such token. Keep it, and give checks no secret that a node may not read',
].join('\n');

export async function checkTokens(ask: AskBrokers): Promise<Finding[]> {
  const { tokens, complete, incompleteReason } = await ask('GET /api/v1/tokens');
  const ofAgents = tokens.filter((token) => token.role === 'agent' && !hasExpired(token, Date.now()));
  const wide = groupBy(
    ofAgents.filter((token) => excessOf(token).length > 0),
    (token) => excessOf(token).join(', and '),
  );
  const findings = Array.from(wide, ([excess, all], at): Finding => {
    const names = all.map(({ id, name }) => (name === '' ? id : `${id} (${name})`)).join(', ');
    const text = `whoever has ${all.length === 1 ? 'this token' : 'one of these tokens'} can ${excess}: ${names}`;
    return { about, state: 'warning', text, ...(at === wide.size - 1 && { advice: ADVICE }) };
  });
  if (complete === false)
    return [...findings, { about, state: 'warning', text: `some tokens may be missing: ${incompleteReason}` }];
  if (findings.length > 0 || ofAgents.length === 0) return findings;
  return [{ about, state: 'ok', text: 'each token of an agent is bound to its hosts and labels' }];
}
