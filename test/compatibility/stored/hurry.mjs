// Loaded into the broker that is recorded, so that it merges, converts and removes files at once, and keeps no stored rows in its log.
import { createRequire } from 'node:module';

const { limits } = createRequire(import.meta.url)(`${process.env.FIXTURE_CHECKOUT}/dist/bundle/limits.cjs`);
limits.history.tidyMs = 1_000;
limits.snapshots.horizonMs = 0;
limits.snapshots.tailBytesMin = 0;
