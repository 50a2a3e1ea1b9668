// The settings of Debian's pebble, an ACME authority for tests.

/** @param certs a directory of `vedette certs init`, for its own HTTPS. Its management interface has the port after `port`. */
export const pebbleConfig = (certs: string, port: number, more: object = {}): string =>
  JSON.stringify({
    pebble: {
      listenAddress: `127.0.0.1:${port}`,
      managementListenAddress: `127.0.0.1:${port + 1}`,
      certificate: `${certs}/broker.crt`,
      privateKey: `${certs}/broker.key`,
      httpPort: 80,
      tlsPort: 443,
      ...more,
    },
  });
