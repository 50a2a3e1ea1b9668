// The message of commands about overloaded brokers.

export const overloadText = (brokers: readonly string[]): string =>
  `the brokers are overloaded (${brokers.join(', ')}): rows and alerts about silent hosts are late`;
