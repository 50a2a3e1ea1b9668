// Parses the flag --service, which has the settings of single services: `NAME[:PORT]=off` or `NAME[:PORT].SETTING=VALUE`.
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { invalidArgument } from '../../base/errors.ts';
import { splitSelectors } from '../../data/model/names.ts';
import { isUrl, toUrl } from '../../base/net/url.ts';

const SETTINGS = ['address', 'user', 'password-file', 'database'] as const;
type Setting = (typeof SETTINGS)[number];

export interface ServiceSettings extends Readonly<Partial<Record<Setting, string>>> {
  readonly name: string;
  /** Without it, `off` means all services of the name, and the other settings mean the one on the usual port. */
  readonly port: number | null;
  readonly isOff?: boolean;
}

export interface NamedService {
  readonly name: string;
  /** Its address is a socket or HOST:PORT, and not a URL. */
  readonly hasOwnProtocol?: boolean;
}

/** Returns the host and the port of a URL or of HOST:PORT. A socket has no host, and only that of PostgreSQL has a port. */
export function endpointOf(address: string): { readonly host: string; readonly port: number } | null {
  if (address.startsWith('/')) return { host: '', port: Number(/\.s\.PGSQL\.(\d{1,5})$/.exec(address)?.[1] ?? 0) };
  const text = address.includes('://') ? address : `tcp://${address}`;
  if (!isUrl(text)) return null;
  const { hostname, port, protocol } = toUrl(text);
  const number = Number(port || { 'http:': 80, 'https:': 443 }[protocol]);
  return hostname !== '' && number > 0 ? { host: hostname, port: number } : null;
}

const refuse = (message: string) => invalidArgument('service', `--service: ${message}`);

/** The messages do not quote the address, because it may have a password. */
function checkAddress(key: string, address: string, service: NamedService, isOwn: (host: string) => boolean): void {
  const [form, example] = service.hasOwnProtocol
    ? [/^(?:\/.+|[^/@]+)$/, 'HOST:PORT, or the path of a socket']
    : [/^https?:\/\/[^@]+$/, 'a URL without a password, such as http://127.0.0.1:8080/status'];
  const host = form.test(address) ? endpointOf(address)?.host : undefined;
  if (host === undefined) throw refuse(`${key} must be ${example}`);
  if (host !== '' && !isOwn(host))
    throw refuse(`${key} names ${host}; it must be localhost or an IP address of this host. Use --scrape for others`);
}

/** @param isOwn tells whether an address belongs to this host. @throws VedetteError INVALID_ARGUMENT */
export function parseServiceSettings(
  text: string,
  known: readonly NamedService[],
  isOwn: (host: string) => boolean,
): ServiceSettings[] {
  const all = new Map<string, ServiceSettings>();
  const names = known.map(({ name }) => name);
  for (const item of splitSelectors(text)) {
    const [, key = '', name = '', digits, written, value = ''] =
      /^(([\w-]+)(?::(\d{1,5}))?(?:\.([\w-]+))?) *= *(\S.*)$/.exec(item) ?? [];
    if (key === '') throw refuse('write NAME=off or NAME.SETTING=VALUE, such as redis:6380.password-file=/etc/secret');
    const service = known.find((one) => one.name === name);
    if (service === undefined) throw refuse(`there is no service ${JSON.stringify(name)}${didYouMean(name, names)}`);
    const port = digits === undefined ? null : Number(digits);
    if (port !== null && port > 65_535) throw refuse(`${key} has the port ${port}; the highest is 65535`);
    const setting = SETTINGS.find((one) => one === written);
    if (written !== undefined && setting === undefined)
      throw refuse(`${name} has no setting ${JSON.stringify(written)}${didYouMean(written, SETTINGS)}`);
    // Tools that know YAML 1.1 write `off` as `false`.
    if (setting === undefined && !/^(?:off|false)$/i.test(value))
      throw refuse(`${key} can only be off. For a setting, write ${key}.SETTING; there are ${SETTINGS.join(', ')}`);
    if (setting === 'address') checkAddress(key, value, service, isOwn);
    if (setting === 'password-file' && !value.startsWith('/')) throw refuse(`${key} must be an absolute path`);
    if (setting === 'database' && name !== 'postgresql') throw refuse(`${key}: only postgresql has this setting`);
    const id = `${name}:${port}`;
    all.set(id, { ...all.get(id), name, port, ...(setting === undefined ? { isOff: true } : { [setting]: value }) });
  }
  return [...all.values()];
}
