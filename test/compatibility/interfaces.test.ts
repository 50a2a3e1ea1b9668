// A program that was written against the last release keeps working: every name in its list still exists (docs/compatibility.md).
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
import { HERE, LAST_RELEASE, THIS_CHECKOUT } from './program.ts';
import { Names } from './survey/names.ts';
import { survey } from './survey/survey.ts';

test(`the commands, routes, fields and metrics of ${LAST_RELEASE} still exist`, async () => {
  const promised = Names.parse(readFileSync(join(HERE, LAST_RELEASE, 'interfaces.txt'), 'utf8'));
  assert.ok(promised.has('vedette', 'up'), 'the list was not read');
  const found = await survey(THIS_CHECKOUT);
  // Some fields exist only at certain moments, which a busy machine may miss. A name that was removed is missing in a second survey, too.
  const [lacking] = promised.missingIn(found);
  if (lacking !== undefined) {
    console.log(`# a second survey, because ${lacking}`);
    found.addAll(await survey(THIS_CHECKOUT));
  }
  const missing = promised.missingIn(found);
  assert.ok(missing.length === 0, `programs for ${LAST_RELEASE} would break:\n${missing.join('\n')}`);
});

test.run();
