import { blockParsers } from './block-parsers.ts';
import { brokerParsers } from './broker-parsers.ts';
import { diskParsers } from './disk-parsers.ts';
import type { Parser } from './fuzz.ts';
import { httpParser } from './http-parser.ts';
import { logParsers } from './log-parsers.ts';
import { networkParsers } from './network-parsers.ts';
import { nodeParser } from './node-parsers.ts';

export const parsers: readonly Parser[] = [
  httpParser,
  ...brokerParsers,
  ...networkParsers,
  ...diskParsers,
  nodeParser,
  ...logParsers,
  ...blockParsers,
];
