// `npm run reference`: writes docs/reference from the program. test/unit/tools/docs.test.ts fails if that is not up to date.
import { writeFileSync } from 'node:fs';
import { referencePages } from './pages.ts';

for (const [path, text] of Object.entries(await referencePages())) {
  writeFileSync(path, text);
  console.log(`wrote ${path}`);
}
