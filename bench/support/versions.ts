// The builds that a benchmark compares.
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';

const RELEASE = '0.4.0';

export interface Version {
  readonly name: string;
  /** A built checkout. */
  readonly directory: string;
}

/** This version comes first. The release is built from git, once for all checkouts. */
export async function versionsToMeasure(withRelease: boolean): Promise<Version[]> {
  const own = { name: 'vedette', directory: fileURLToPath(packageRoot) };
  if (!withRelease) return [own];
  const { builtRelease } = (await import(new URL('scripts/upgrade-build.mjs', packageRoot).href)) as {
    builtRelease: (name: string) => Promise<string>;
  };
  return [own, { name: RELEASE, directory: await builtRelease(RELEASE) }];
}
