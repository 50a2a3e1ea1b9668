// npm runs this after `npm install` in a checkout, and before it packs one. For a git URL it runs no other script before it packs the clone, so
// the program must be built here. Must run on old versions of Node, like setup.mjs.
//
// There is nothing to do if the set-up itself has started npm: it holds the lock, and builds next.
if (process.env.VEDETTE_SETUP_IS_INSTALLING === undefined) void import('./setup.mjs');
