// A service that raises an alarm when it is no longer called.
import type { Kind } from './kind.ts';

export const heartbeat: Kind = {
  secret: 'token',
  warnings: ({ logLines }) => [logLines === true && 'logLines is not used: a heartbeat has no alerts'],
  payload: ({ now }) => ({ body: { heartbeat: 'vedette', atMs: now } }),
  faultOf({ text, isDenied }) {
    // Healthchecks answers 200 to a call that it has ignored, and says why in the text.
    if (/^OK \(rate limited\)$/i.test(text)) return 'passing';
    return (isDenied || /^OK \(not found\)$/i.test(text)) && 'receiver';
  },
  isWatchdog: true,
};
