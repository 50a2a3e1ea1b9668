// The priorities of syslog, by their numbers. The page uses this file, too.
export const PRIORITIES = ['emerg', 'alert', 'crit', 'err', 'warning', 'notice', 'info', 'debug'] as const;

export const ERR = 3;
export const WARNING = 4;
export const INFO = 6;
export const DEBUG = 7;
