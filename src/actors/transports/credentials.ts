// The credentials with which this process identifies itself to brokers, and recognises them.
import { isIP } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import {
  type ChannelCredentials,
  type ChannelOptions,
  Client,
  credentials as grpcCredentials,
  experimental,
  Metadata,
} from '@grpc/grpc-js';
import { type Certificates, roleIn } from './certificates.ts';
import { BufferedChannel } from './grpc/buffered-channel.ts';
import { SocketChannel } from './grpc/socket-channel.ts';
import { splitAddress } from '../../core/base/text/units.ts';

export interface Credentials {
  /** The token that is sent with every call; null if there is none. */
  readonly token: string | null;
  /** Null if connections are not encrypted. */
  readonly certificates: Certificates | null;
}

export const noCredentials: Credentials = { token: null, certificates: null };

export interface GrpcClient {
  readonly client: Client;
  /** New metadata for a call, with the token. */
  metadata(): Metadata;
}

/** @param reached is called whenever TCP has connected, and the TLS handshake begins. */
export function createGrpcClient(
  address: string,
  { token, certificates }: Credentials,
  options: ChannelOptions,
  reached: () => void = () => {},
): GrpcClient {
  const [channel, tlsOptions] =
    certificates === null ? [grpcCredentials.createInsecure(), {}] : secure(address, certificates, reached);
  const hasWideWindow = options['grpc-node.flow_control_window'] !== undefined;
  const connecting = hasWideWindow ? new BufferedChannel(channel) : channel;
  return {
    // grpc-js would follow http_proxy and its kin. Those are meant for the internet, and such a proxy seldom reaches the brokers.
    client: new Client(address, connecting, { ...options, ...tlsOptions, 'grpc.enable_http_proxy': 0 }),
    metadata() {
      const metadata = new Metadata();
      if (token !== null) metadata.set('authorization', `Bearer ${token}`);
      return metadata;
    },
  };
}

/** Dashboards have certificates of the same authority and for the same names, so the name alone does not identify a broker. */
export function checkBrokerIdentity(host: string, certificate: PeerCertificate): Error | undefined {
  if (roleIn(certificate.subject) !== 'broker') return new Error("its certificate is not a broker's");
  return checkServerIdentity(host, certificate);
}

function secure(
  address: string,
  { provider, role }: Certificates,
  reached: () => void,
): [ChannelCredentials, ChannelOptions] {
  const { host } = splitAddress(address);
  const channel = experimental.createCertificateProviderChannelCredentials(provider, role === null ? null : provider, {
    checkServerIdentity: (_, certificate) => checkBrokerIdentity(host, certificate),
  });
  // grpc-js sends the host as the server's name, which must not be an IP address (RFC 6066).
  return [
    new SocketChannel(channel, { reached }),
    isIP(host) === 0 ? {} : { 'grpc.ssl_target_name_override': 'vedette' },
  ];
}
