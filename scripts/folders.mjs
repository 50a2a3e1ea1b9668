// The order of the folders, and how many entries each may have. walls.mjs checks both, and docs/architecture.md draws the tree.

/** The folders of src/actors, lowest first. Each may import itself and those before it. */
const ACTORS = [
  ['base', 'stores processes api inspector faults'],
  ['agent'],
  ['cluster', 'raft peers shard control access'],
  ['storage', 'ingest redis history protocols'],
  ['query', 'pool reader queries explain subscriptions follow promql'],
  ['features', 'remote-write logs services targets names checks upkeep mcp'],
  ['features', 'saved-dashboards annotations status-pages provisioning'],
  ['alerts'],
  ['broker'],
  ['dashboard'],
  ['transports'],
].flatMap(([group, folders]) => folders?.split(' ').map((folder) => `${group}/${folder}`) ?? group);

/** Each list is an order of steps. The folders of one step may import each other. */
export const ORDERS = {
  'src/actors': ACTORS.map((folder) => [folder]),
  // The state of the control group holds the alerts, and rules are its documents. So the two share a step.
  // Their decoders call the migrations, which need their types.
  'src/core': [['base'], ['data'], ['host'], ['features', 'alerts', 'migrations']],
};

/** The limits hold in these folders, and below them. */
export const COUNTED = ['src', 'web/src', 'scenarios/engine', 'test/unit', 'test/sim', 'test/integration'];
export const ENTRIES_MAX = 32;

/** The folders with another limit. Those above the usual one are crowded already: their numbers may only shrink. */
export const OTHER_ENTRIES_MAX = {
  'src/actors': 12,
  'src/core': 12,
  'src/cli': 22,
  'scenarios/engine/run': 35,
  'web/src/pages/host': 40,
  'web/src/panels': 37,
};
