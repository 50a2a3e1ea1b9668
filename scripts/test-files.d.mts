export interface TestFile {
  readonly path: string;
  readonly level: 'quick' | 'full' | 'slow';
  readonly needs: readonly string[];
  /** Paths below the root. If there are any, the file runs only after a change of them. */
  readonly sources: readonly string[];
  readonly isForThisSystem: boolean;
  readonly watchdogSeconds: number;
  readonly isCompiled: boolean;
  readonly runsAlone: boolean;
  readonly runsInSpareTime: boolean;
  readonly mayRetry: boolean;
}

export function nameIn(directory: string, path: string): string;
export function bundledName(path: string): string;
export function optionOf(args: readonly string[], name: string): string | undefined;
export function chooseTests(root: string, directory: string, args: readonly string[]): TestFile[];
export function leftOutTests(root: string, directory: string, args: readonly string[]): TestFile[];
