// A program that was written against a release keeps working: every name in the release's list still exists (docs/compatibility.md).
// The survey calls the routes, commands and client of `vedette up`. It also reads --help, the protos, the OpenAPI
// document and the schema of scenario files. A name must keep its type. A new name needs no change.
// needs: redis-server prometheus
// level: slow
// retry: never
// watchdog: 600s
import { strict as assert } from 'node:assert';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import { HERE, RELEASES, THIS_CHECKOUT } from './program.ts';
import { Names } from './survey/names.ts';
import { survey } from './survey/survey.ts';

const found = new Names();
/** Some fields exist only at certain moments, which a busy machine may miss. A name that was removed is missing in a second survey, too. */
let surveysLeft = 2;

for (const release of RELEASES) {
  test(`the commands, routes, fields and metrics of ${release} still exist`, async () => {
    const promised = Names.parse(readFileSync(join(HERE, release, 'interfaces.txt'), 'utf8'));
    assert.ok(promised.has('vedette', 'up'), 'the list was not read');
    for (; surveysLeft > 0 && promised.missingIn(found).length > 0; surveysLeft--) {
      const lacking = promised.missingIn(found);
      if (surveysLeft === 1) console.log(`# a second survey, because ${lacking[0]}`);
      found.addAll(await survey(THIS_CHECKOUT));
    }
    const missing = promised.missingIn(found);
    assert.ok(missing.length === 0, `programs for ${release} would break:\n${missing.join('\n')}`);
  });
}

test.run();
