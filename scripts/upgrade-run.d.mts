export interface Check {
  readonly claim: string;
  readonly isMet: boolean;
  readonly evidence: string;
}

export function upgradeFrom(name: string): Promise<Check[]>;
