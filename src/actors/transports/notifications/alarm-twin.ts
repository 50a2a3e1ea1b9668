import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import type { AlarmTwin, FiredAlarm } from '../../alerts/send/alarm-twin.ts';

/** It has no listener: in a thread that was blocked, timers run before the messages that have waited. */
export function twinAt(port: MessagePort): AlarmTwin {
  let fired: FiredAlarm | null = null;
  return {
    fired() {
      for (let next = receiveMessageOnPort(port); next !== undefined; next = receiveMessageOnPort(port))
        fired = next.message as FiredAlarm | null;
      return fired;
    },
    tell: (own) => port.postMessage(own),
  };
}
