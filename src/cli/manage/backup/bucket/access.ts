// Reads the place of a bucket, its key and the passphrase. They come from the environment or from files, never from the command line or a
// cloud's metadata service.
import { proxyFor } from '../../../../actors/transports/notifications/proxy.ts';
import { systemAuthorities } from '../../../../actors/transports/outgoing/authorities.ts';
import { blocksIn } from '../../../../actors/transports/outgoing/trust.ts';
import { type Bucket, type BucketAccess, openBucket } from '../../../../actors/transports/s3/bucket.ts';
import { filterValues } from '../../../../core/base/collections.ts';
import { describeError, invalidArgument, type VedetteError } from '../../../../core/base/errors.ts';
import { parseUrl } from '../../../../core/base/net/url.ts';
import { createRandom } from '../../../../streams/random.ts';
import { createRealClock } from '../../../../streams/time/real-clock.ts';
import type { Flags, Values } from '../../../common/flags.ts';
import { clearLine } from '../../../common/print/in-place.ts';
import { hint, randomName } from '../../../common/process/process.ts';
import { readTextFile } from '../../../common/files/read-file.ts';

export const bucketFlags: Flags = {
  'passphrase-file': { value: 'FILE', help: 'for s3://: the passphrase with which the backups are encrypted' },
  'credentials-file': {
    value: 'FILE',
    help: 'for s3://: lines that set AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and AWS_ENDPOINT_URL (default: the environment)',
  },
};

export const KEEP_PASSPHRASE =
  'Keep a copy of the passphrase away from this server, such as in a password manager. Without it, nobody can restore these backups.';

type Variables = Readonly<Record<string, string | undefined>>;

const USED =
  /^(?:AWS_(?:ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|(?:DEFAULT_)?REGION|ENDPOINT_URL(?:_S3)?|CA_BUNDLE|S3_ADDRESSING_STYLE)|(?:HTTPS?|NO)_PROXY)$/i;

/** True for any URL, so that `gs://backups` is refused, and does not become a directory. */
export const isBucket = (place: string): boolean => /^(?:s3:\/|\w+:\/\/)/i.test(place);

/** @throws VedetteError INVALID_ARGUMENT */
export function parseBucket(place: string): Pick<BucketAccess, 'name' | 'prefix'> & { readonly bucket: string } {
  const [bucket = '', ...folders] = place.slice('s3://'.length).split('/').filter(Boolean);
  const isFolder = (name: string) => /^[^\p{C}]+$/u.test(name) && name !== '.' && name !== '..';
  if (place.startsWith('s3://') && /^\w[\w.-]*$/.test(bucket) && folders.every(isFolder))
    return { bucket, name: `s3://${[bucket, ...folders].join('/')}`, prefix: [...folders, ''].join('/') };
  const shown = place.slice(place.lastIndexOf('@') + 1);
  throw invalidArgument(
    'to',
    `${JSON.stringify(shown)} should be a directory or s3://BUCKET/PREFIX. The store's address belongs in AWS_ENDPOINT_URL`,
  );
}

const badCredentials = (problem: string) => invalidArgument('credentials-file', `--credentials-file: ${problem}`);

/**
 * Takes the lines of a shell or systemd, or one profile of the AWS command line.
 * @param environment gives no values. It only shows that the user may mean another store than Amazon's.
 * @throws VedetteError INVALID_ARGUMENT, without the line: it may be a secret.
 */
export function parseCredentials(text: string, environment: Variables = {}): Variables {
  const variables: Record<string, string> = {};
  for (const [at, written] of text.split('\n').entries()) {
    const line = written.trim();
    if (line === '' || /^[#;]/.test(line)) continue;
    if (/^\[.*\]$/.test(line)) {
      if (Object.keys(variables).length === 0) continue;
      throw badCredentials(`line ${at + 1} begins a second profile. Copy one profile into a file of its own`);
    }
    const [, name, value = ''] = /^(?:export )?(\w+) *=(.*)$/.exec(line) ?? [];
    if (name === undefined) throw badCredentials(`line ${at + 1} should be NAME=VALUE`);
    const variable = name
      .toUpperCase()
      .replace(/^(?:REGION|ENDPOINT_URL|CA_BUNDLE)$/, 'AWS_$&')
      .replace(/^ADDRESSING_STYLE$/, 'AWS_S3_$&');
    const quoted = /^(["'])(.*?)\1(?:\s+#.*)?$/.exec(value.trim())?.[2];
    variables[variable] = quoted ?? value.replace(/\s#.*/, '').trim();
  }
  checkEndpoint(variables, environment);
  return variables;
}

/** Without an endpoint, requests go to Amazon, which would only say that it does not know the key. */
function checkEndpoint(variables: Variables, environment: Variables): void {
  const names = ['AWS_ENDPOINT_URL', 'AWS_ENDPOINT_URL_S3'];
  if (names.some((name) => name in variables)) return;
  const misnamed = Object.keys(variables).find((name) => name.includes('ENDPOINT'));
  if (misnamed !== undefined) throw badCredentials(`${misnamed} should be AWS_ENDPOINT_URL`);
  const ignored = names.find((name) => environment[name]);
  if (ignored !== undefined)
    throw badCredentials(`the file replaces the environment, so add ${ignored} to it. For Amazon S3, leave it empty`);
}

/** Returns the addresses that the bucket may have at this endpoint, the likeliest first. */
function urlsAt(endpoint: string, bucket: string, style: string): string[] {
  const root = endpoint.replace(/\/$/, '');
  const inPath = `${root}/${bucket}`;
  const hasBucket = root.includes(`://${bucket}.`);
  // No name can stand before an IP address.
  const inHost = [...(hasBucket ? [root] : []), root.replace('://', `://${bucket}.`)].filter(
    (url) => parseUrl(url) !== null,
  );
  if (style === 'path' || inHost.length === 0) return [inPath];
  return style === 'virtual' ? inHost : [inPath, ...inHost];
}

/** @throws VedetteError INVALID_ARGUMENT */
export function accessOf(place: string, variables: Variables): BucketAccess {
  const { bucket, name, prefix } = parseBucket(place);
  function read(variable: string, shape = /^[!-~]*$/): string {
    const value = variables[variable]?.trim() ?? '';
    if (shape.test(value)) return value;
    const missing = `${name} needs ${variable}, in --credentials-file or else in the environment. sudo drops the environment`;
    throw invalidArgument(variable, value === '' ? missing : `${variable} has a character that cannot be part of it`);
  }
  const region = read('AWS_REGION', /^[\w-]*$/) || read('AWS_DEFAULT_REGION', /^[\w-]*$/);
  const endpoint = read('AWS_ENDPOINT_URL_S3') || read('AWS_ENDPOINT_URL');
  if (endpoint !== '' && (!/^https?:\/\/[^@?#]+$/.test(endpoint) || parseUrl(endpoint) === null))
    throw invalidArgument('AWS_ENDPOINT_URL', 'AWS_ENDPOINT_URL should be a URL such as https://s3.example.com');
  const amazon = `s3.${region || 'us-east-1'}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
  // Amazon's certificate does not cover a bucket with a dot in its name.
  const atAmazon = /^[a-z\d-]+$/.test(bucket) ? `https://${bucket}.${amazon}` : `https://${amazon}/${bucket}`;
  const style = read('AWS_S3_ADDRESSING_STYLE');
  if (!['', 'auto', 'path', 'virtual'].includes(style))
    throw invalidArgument('AWS_S3_ADDRESSING_STYLE', `the addressing style ${style} should be auto, path or virtual`);
  const [url = atAmazon, ...otherUrls] = endpoint === '' ? [] : urlsAt(endpoint, bucket, style);
  return {
    name,
    url,
    otherUrls,
    prefix,
    region,
    accessKeyId: read('AWS_ACCESS_KEY_ID', /^[!-~]+$/),
    secretAccessKey: read('AWS_SECRET_ACCESS_KEY', /./),
    sessionToken: read('AWS_SESSION_TOKEN'),
    proxy: proxyFor({ url }, variables),
  };
}

export interface Secrets {
  readonly variables: Variables;
  readonly passphrase: string;
  /** The certificates in the file that AWS_CA_BUNDLE names. */
  readonly bundle?: string | undefined;
}

function bundleAt(path = ''): string | undefined {
  if (path === '') return undefined;
  const refused = (problem: string) => invalidArgument('AWS_CA_BUNDLE', `AWS_CA_BUNDLE: ${problem}`);
  let text: string;
  try {
    text = readTextFile(path);
  } catch (error) {
    throw refused(describeError(error));
  }
  const blocks = blocksIn([text]);
  if (blocks.length === 0) throw refused(`${path} has no certificate. It should have BEGIN CERTIFICATE`);
  return `${blocks.join('\n')}\n`;
}

/** A file replaces the whole environment, so that a key never goes to the endpoint of another one. */
export function secretsOf(values: Values): Secrets {
  const file = values.optional('passphrase-file');
  if (file === undefined)
    throw invalidArgument('passphrase-file', 'backups in a bucket are encrypted, so they need --passphrase-file FILE');
  const passphrase = readTextFile(file, 'passphrase-file').trim();
  if (passphrase === '') throw invalidArgument('passphrase-file', `--passphrase-file: ${file} is empty`);
  const credentials = values.optional('credentials-file');
  const all =
    credentials === undefined
      ? process.env
      : parseCredentials(readTextFile(credentials, 'credentials-file'), process.env);
  const variables = filterValues(all, (_, name) => USED.test(name));
  return { passphrase, variables, bundle: bundleAt(variables['AWS_CA_BUNDLE']) };
}

/** A terminal may show a line of progress. */
function warn(problem: string): void {
  if (process.stderr.isTTY) process.stderr.write(clearLine());
  hint(`warning: ${problem}`);
}

export function bucketAt(place: string, { variables, bundle }: Secrets): Bucket {
  // The host's authorities stay: the bundle may be in the environment for the sake of another server.
  const ca = bundle && [bundle, ...systemAuthorities()].join('\n');
  return openBucket({ ...accessOf(place, variables), ca }, createRealClock(), createRandom(randomName()), warn);
}

export const passphraseNeedsBucket = (): VedetteError =>
  invalidArgument(
    'passphrase-file',
    '--passphrase-file is only for s3://. A backup in a directory is not encrypted, so none was made. Use a bucket, or leave the flag out',
  );
