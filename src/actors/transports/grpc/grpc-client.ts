// Implements MonitorClient with gRPC.
import type { ChannelOptions, ClientReadableStream, Metadata, ServiceError } from '@grpc/grpc-js';
import { Subject } from 'rxjs';
import { cached } from '../../../core/base/cached.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { whenAborted } from '../../../streams/run-work.ts';
import type { Source } from '../../../streams/sink.ts';
import { type CallOptions, clientOf, type MonitorClient } from '../../base/api/monitor-client.ts';
import { type Credentials, type GrpcClient, noCredentials } from '../credentials.ts';
import { runTransportWork } from '../transport-work.ts';
import { decodeAggregate } from './aggregate-codec.ts';
import { aggregateAsBytes, callDefinition, type Method, streamDefinition } from './grpc-definitions.ts';
import { fromStatus } from './grpc-status.ts';
import { createMovingClient } from './moving-client.ts';
import { limits } from '../../../core/base/limits.ts';

const MESSAGE_BYTES_MAX = 64 * 1024 * 1024;

/**
 * Reconnects fast, because the callers have their own backoff. Keepalive pings detect a silent server within seconds. Their
 * timeout must be longer than the round trip of a slow link, and than the pauses of a busy process.
 */
export const channelOptions = {
  'grpc.initial_reconnect_backoff_ms': 50,
  'grpc.min_reconnect_backoff_ms': 50,
  'grpc.max_reconnect_backoff_ms': 200,
  // A broker may come back at another address. The default is 30 s.
  'grpc.dns_min_time_between_resolutions_ms': 1_000,
  // Otherwise each lookup also asks for a TXT record.
  'grpc.service_config_disable_resolution': 1,
  // Nothing reads these statistics, and each message would update them.
  'grpc.enable_channelz': 0,
  'grpc.keepalive_time_ms': 2_000,
  'grpc.keepalive_timeout_ms': 5_000,
  'grpc.keepalive_permit_without_calls': 0,
  'grpc.max_receive_message_length': MESSAGE_BYTES_MAX,
  'grpc.max_send_message_length': MESSAGE_BYTES_MAX,
} as const;

/** For commands. With the usual timeout, a ping would end the connection to a slow broker long before the deadline of its call. */
export const patientOptions = { ...channelOptions, 'grpc.keepalive_timeout_ms': limits.commands.answerMs };

/**
 * An agent notices a silent broker by its rows and heartbeats, so pings only have to end a dead connection. With the timeout and the age of
 * the last heartbeat, that must take less than the 15 seconds after which its host is offline.
 */
export const agentChannelOptions = { ...channelOptions, 'grpc.keepalive_time_ms': 4_000 } as const;

function metadataOf(client: GrpcClient, options: CallOptions): Metadata {
  const metadata = client.metadata();
  if (options.forwarded === true) metadata.set('vedette-forwarded', '1');
  return metadata;
}

export function unaryCall<Request, FullRequest extends Request, Response, FullResponse extends Response>(
  client: GrpcClient,
  { path, deadlineMs, requestSerialize, responseDeserialize }: Method<Request, FullRequest, Response, FullResponse>,
  request: Request,
  options: CallOptions = {},
): Promise<FullResponse> {
  return new Promise((resolve, reject) => {
    const deadline = Date.now() + (options.deadlineMs ?? deadlineMs);
    let stopListening = () => {};
    const call = client.client.makeUnaryRequest(
      path,
      requestSerialize,
      responseDeserialize,
      request,
      metadataOf(client, options),
      { deadline },
      (error: ServiceError | null, response?: FullResponse) => {
        stopListening();
        if (error !== null) reject(fromStatus(error));
        else if (response === undefined) reject(new VedetteError('INTERNAL', 'the response is empty'));
        else resolve(response);
      },
    );
    stopListening = whenAborted(options.signal, (reason) => {
      reject(reason);
      call.cancel();
    });
  });
}

function createMonitorClient(address: string, credentials: Credentials, settings: ChannelOptions): MonitorClient {
  const moving = createMovingClient(address, credentials, settings);
  return {
    ...clientOf((name, request, options) => unaryCall(moving.current(), callDefinition[name], request, options)),
    async aggregate(request, options) {
      const answer = await unaryCall(moving.current(), aggregateAsBytes, request, options);
      return runTransportWork(decodeAggregate(answer), options?.signal);
    },
    address,
    reportMetrics(reached) {
      const { path, requestSerialize, responseDeserialize } = streamDefinition.reportMetrics;
      const client = moving.current();
      const stream = client.client.makeBidiStreamRequest(
        path,
        requestSerialize,
        responseDeserialize,
        client.metadata(),
      );
      const inbox = new Subject<vedette.v1.ReportResponse>();
      const handshakes = moving.handshakes.subscribe(reached);
      let isOpen = true;
      const end = (error?: ServiceError) => {
        if (!isOpen) return;
        isOpen = false;
        handshakes.unsubscribe();
        moving.rest();
        if (error === undefined) inbox.complete();
        else inbox.error(fromStatus(error));
      };
      stream.on('data', (response: vedette.v1.ReportResponse) => isOpen && inbox.next(response));
      stream.on('error', end);
      stream.on('end', () => end());
      return {
        inbox,
        outbox: {
          next: (request) => {
            if (isOpen) stream.write(request);
          },
          error: () => stream.cancel(),
          complete: () => {
            end();
            stream.end();
            // Cancel the call, because the broker may not respond any more.
            stream.cancel();
          },
        },
      };
    },
    subscribe(request, options = {}) {
      const { path, requestSerialize, responseDeserialize } = streamDefinition.subscribe;
      const client = moving.current();
      return sourceOf(
        client.client.makeServerStreamRequest(
          path,
          requestSerialize,
          responseDeserialize,
          request,
          metadataOf(client, options),
        ),
      );
    },
    close: () => moving.close(),
  };
}

function sourceOf(stream: ClientReadableStream<vedette.v1.SubscribeResponse>): Source<vedette.v1.SubscribeResponse> {
  const inbox = new Subject<vedette.v1.SubscribeResponse>();
  let isOpen = true;
  stream.on('data', (response: vedette.v1.SubscribeResponse) => isOpen && inbox.next(response));
  stream.on('error', (error: ServiceError) => {
    if (isOpen) inbox.error(fromStatus(error));
    isOpen = false;
  });
  stream.on('end', () => {
    if (isOpen) inbox.complete();
    isOpen = false;
  });
  return {
    inbox,
    pause: () => stream.pause(),
    resume: () => stream.resume(),
    close() {
      isOpen = false;
      stream.cancel();
    },
  };
}

/** Keeps one client, and so one channel, for each address. */
export function createMonitorClients(
  credentials: Credentials = noCredentials,
  settings: ChannelOptions = channelOptions,
): {
  readonly get: (address: string) => MonitorClient;
  close(): void;
} {
  const clients = new Map<string, MonitorClient>();
  return {
    get: (address) => cached(clients, address, () => createMonitorClient(address, credentials, settings)),
    close() {
      for (const client of clients.values()) client.close();
      clients.clear();
    },
  };
}
