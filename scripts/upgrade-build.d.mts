export const RELEASES: ReadonlyMap<string, string>;
export function buildCommit(name: string, directory: string, steps?: readonly string[]): Promise<void>;
