// Pairs the sender's record of each message with the receiver's.
import type { RecordedMessage } from './recording.ts';
import type { Json } from '../api/table/json.ts';

type SeenMessage = Json<'SeenMessages'>['seen'][number];

/**
 * If no arrival was seen, `arrivedAt` is null. If only the receiver is known, because the sender has died, the message counts as
 * sent when it arrived.
 * @returns the messages in the order in which they were sent.
 */
export function pairMessages(seen: readonly SeenMessage[]): RecordedMessage[] {
  const messages = new Set<RecordedMessage>();
  const halves = new Map<string, { readonly end: SeenMessage['end']; readonly message: RecordedMessage }>();
  for (const { end, from, to, type, term, number, at } of seen.toSorted((a, b) => a.at - b.at)) {
    const key = `${from} ${to} ${type} ${term} ${number}`;
    const half = halves.get(key);
    const isOther = half !== undefined && half.end !== end;
    // The clocks of two processes differ a little, so the arrival may seem to be first. The earlier time always counts as `sentAt`.
    const message: RecordedMessage = isOther
      ? { ...half.message, arrivedAt: at }
      : { from, to, type, term, sentAt: at, arrivedAt: end === 'arrived' ? at : null };
    if (isOther) {
      messages.delete(half.message);
      halves.delete(key);
    } else halves.set(key, { end, message });
    messages.add(message);
  }
  return [...messages].sort((a, b) => a.sentAt - b.sentAt);
}
