// Calls any gRPC method with messages that are encoded already.
import type { Client, StatusObject } from '@grpc/grpc-js';

/** Resolves to the status with which the broker ends the call. */
export function callBroker(client: Client, path: string, messages: readonly Uint8Array[]): Promise<StatusObject> {
  const same = (bytes: Buffer) => bytes;
  const call = client.makeBidiStreamRequest(path, same, same);
  for (const message of messages) call.write(Buffer.from(message));
  call.on('error', () => {}).resume();
  return new Promise((resolve) => call.on('status', resolve).end());
}
