import type { NotifiedAlert } from '../../src/core/alerts/messages/notification.ts';

/** A firing alert about a host, as a receiver is told of it. */
export const notifiedAlert = (host: string, fields: Partial<NotifiedAlert> = {}): NotifiedAlert => ({
  ...{ id: `${fields.rule ?? 'busy'}/${host}/1`, rule: 'busy', subject: host, host, severity: 'warning', value: 0.95 },
  ...{ text: `${host} is busy`, why: '', labels: {}, annotations: {}, firedMs: 1, endedMs: null },
  ...fields,
});
