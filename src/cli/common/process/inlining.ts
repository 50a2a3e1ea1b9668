import { setFlagsFromString } from 'node:v8';

/**
 * A broker has hundreds of warm functions and no hot one. V8 would copy up to 920 bytes of bytecode into each that it optimizes, and spend a
 * sixth of the broker's time on that. With 150, a broker takes 15 % less processor time in `bench agents`. With 0, it takes more.
 * The price is up to a fifth more time for a query in `bench explain`.
 */
export function limitInlining(): void {
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=150');
}
