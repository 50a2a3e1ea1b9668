export type { Rows, Series } from '../../../src/client/browser.ts';
