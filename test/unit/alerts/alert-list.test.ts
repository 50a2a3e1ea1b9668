// The table of `vedette alerts list`.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { stateText } from '../../../src/cli/manage/alerts/active.ts';

test('the state of a held alert names the rule and the host of its cause, without the labels', () => {
  for (const [heldBy, shown] of [
    ['host-offline/web-1/17', 'host-offline/web-1'],
    ['container-failed/web-1{container.name=shop,reason=exit code 1}/17', 'container-failed/web-1'],
    ['uplink/{site=a/b}/17', 'uplink'],
  ] as const)
    assert.is(stateText({ state: 'firing', acknowledged: null, heldBy }), `firing, held back by ${shown}`);
});

test.run();
