export const RELEASES: ReadonlyMap<string, string>;
export function builtRelease(name: string): Promise<string>;
