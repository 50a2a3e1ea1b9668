// npm runs this after `npm install` in a checkout, and before it packs one. For a git URL it runs no other script before it packs the clone, so
// the program must be built here. Must run on old versions of Node, like setup.mjs.
import { canBuild, setUp } from './setup.mjs';

// npm also runs it for `npx vedette` in a checkout, and shows none of its output. That command needs no types. On an old Node.js,
// it runs the last build, or bin/vedette says that there is none.
if (process.env.npm_command !== 'exec') setUp('package');
else if (canBuild()) setUp('start');
