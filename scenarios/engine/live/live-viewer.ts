// A viewer of a real dashboard.
import { Subject } from 'rxjs';
import { WebSocket } from 'ws';
import { unavailable } from '../../../src/core/base/errors.ts';
import type { Viewer } from '../run/stage.ts';

export function openLiveViewer(dashboard: string): Viewer {
  const messages = new Subject<string>();
  const socket = new WebSocket(`ws://${dashboard}/api/v1/stream`);
  let isClosed = false;
  socket.on('message', (data: Buffer) => messages.next(data.toString('utf8')));
  // A close event follows every error.
  socket.on('error', () => {});
  socket.on('close', () => (isClosed ? messages.complete() : messages.error(unavailable('the dashboard is gone'))));
  return {
    messages,
    send(message) {
      if (socket.readyState === WebSocket.CONNECTING) socket.once('open', () => socket.send(message));
      else socket.send(message);
    },
    read(isReading) {
      if (socket.readyState !== WebSocket.OPEN) return;
      if (isReading) socket.resume();
      else socket.pause();
    },
    close() {
      isClosed = true;
      socket.close();
    },
  };
}
