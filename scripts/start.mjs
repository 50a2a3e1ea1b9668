// `npm start`: sets up what running needs, then runs `vedette up` with the arguments after `--`. Must run on old versions of Node, like setup.mjs.
import { setUp } from './setup.mjs';

setUp('start');
process.argv.splice(2, 0, 'up');
void import('../bin/vedette.mjs');
