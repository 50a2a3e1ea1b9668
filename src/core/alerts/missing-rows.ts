export { firesOnMissingRows } from './parsed-query.ts';
