// The output that the actions of `vedette alerts` share.

export const print = (text: string): boolean => process.stdout.write(text);

/** `2026-01-31 12:00:00`, in the time zone of this host. */
export const timeText = (ms: number): string => new Date(ms).toLocaleString('sv');
