// The rights of tokens that releases before 0.7.0 have stored, and the defaults of new ones.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  checkJobHost,
  checkRunsChecks,
  excessOf,
  labelsForChecks,
  storedRights,
} from '../../../../src/actors/cluster/access/agent-rights.ts';
import { hostAllowed, hostsOf, parseToken } from '../../../../src/actors/cluster/access/tokens.ts';
import { NO_HOST } from '../../../../src/core/base/instances.ts';

const STATED = { zone: 'vault', 'host.name': 'db-9' };

function stored(fields: object) {
  const token = parseToken('a', { role: 'agent', hash: '0'.repeat(64), createdMs: 1, ...fields });
  return { token, caller: { ...token, hosts: hostsOf(token) } };
}

test('a stored token keeps its checks and its scheduled jobs, and is named if it is wide', () => {
  for (const [fields, labels, excess] of [
    [{ hosts: [] }, STATED, ['report for every host', 'get the secrets of every check']],
    [{ hosts: ['web-*'] }, STATED, ['get the secrets of every check']],
    [{ hosts: [], labels: { zone: 'v*' } }, { zone: 'vault' }, ['report for every host']],
    [{ hosts: ['web-*'], labels: { zone: 'v*' } }, { zone: 'vault' }, []],
  ] as const) {
    const { token, caller } = stored(fields);
    checkRunsChecks(caller);
    checkJobHost('backup', 'db-9', caller);
    assert.equal([labelsForChecks('web-1', STATED, caller), excessOf(token)], [labels, excess]);
  }
});

test('a new token for all hosts reports every series and scheduled job, but gets no checks', () => {
  const { token, caller } = stored(storedRights({ role: 'agent', hosts: ['*'] }));
  assert.ok(hostAllowed(caller.hosts)(NO_HOST));
  checkJobHost('backup', undefined, caller);
  assert.throws(() => checkRunsChecks(caller), /not made for running checks/);
  assert.equal(excessOf(token), []);
});

test('a token for all hosts vouches for no name of a host', () => {
  const { caller } = stored(storedRights({ role: 'agent', hosts: ['*'], runsChecks: true }));
  assert.equal(labelsForChecks('db-9', STATED, caller), {});
});

test.run();
