// The hosts of the benchmark, with their cases.
import type { Host } from '../case.ts';
import { containers } from './containers.ts';
import { disks } from './disks.ts';
import { fresh } from './fresh.ts';
import { doomed, patched } from './hosts.ts';
import { mariadb } from './mariadb.ts';
import { nginx } from './nginx.ts';
import { ordinary } from './ordinary.ts';
import { postgresql } from './postgresql.ts';
import { postmortems } from './postmortems.ts';
import { programs } from './programs.ts';
import { redis } from './redis.ts';
import { sites } from './sites.ts';
import { traffic } from './traffic.ts';
import { units } from './units.ts';
import { whole } from './whole.ts';

export const GROUPS: Readonly<Record<string, readonly Host[]>> = {
  servers: [postgresql, mariadb, redis, nginx, containers, units, programs, disks, sites, doomed, patched],
  traffic,
  postmortems,
  fresh,
  whole,
  ordinary,
};

export const HOSTS: readonly Host[] = Object.values(GROUPS).flat();
