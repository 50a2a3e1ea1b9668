// Writes the list of interfaces of a release: `node --import tsx test/compatibility/record-interfaces.ts CHECKOUT`, with a built checkout of it.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { releaseIn } from './program.ts';
import { survey } from './survey/survey.ts';

/** Some fields exist only at certain moments. The list has those that every run saw. */
const RUNS = 3;

const { checkout, version, folder } = releaseIn(process.argv[2]);
const names = await survey(checkout);
for (const problem of names.problems) console.error(`left out: ${problem}`);
for (let run = 1; run < RUNS; run++) {
  const again = await survey(checkout);
  for (const line of names.missingIn(again)) console.error(`left out, because in another run ${line}`);
  names.keepCommon(again);
}
names.forgetChance();
mkdirSync(folder, { recursive: true });
const head = `# The interfaces of vedette ${version}, written by record-interfaces.ts.`;
writeFileSync(join(folder, 'interfaces.txt'), `${head}\n${names.toString()}\n`);
