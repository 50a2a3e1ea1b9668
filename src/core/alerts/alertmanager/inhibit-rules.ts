// The `inhibit_rules` of alertmanager.yml are the inhibitions with these names. Applying the file again replaces them all.

export const inhibitionName = (at: number): string => `alertmanager-${at + 1}`;

export const isFromInhibitRules = (name: string): boolean => /^alertmanager-\d+$/.test(name);
