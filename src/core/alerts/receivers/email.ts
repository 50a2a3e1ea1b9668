// smtp://user:password@mail.example.com:587/?from=vedette@example.com&to=ops@example.com
import { helloOf } from '../../base/net/url.ts';
import { plain } from '../messages/markup.ts';
import { bytesOf, type Kind } from './kind.ts';

/** The addresses in `from` or `to`, separated by commas. In an address, a + is a +. Elsewhere it is a space, as in any URL. */
export function mailAddresses({ search }: URL, name: 'from' | 'to'): string {
  const values = new URLSearchParams(search.replaceAll('+', '%2B')).getAll(name);
  const spaced = (text: string): string => text.replaceAll('+', ' ');
  return values
    .join()
    .split(',')
    .map((one) => (one.includes('<') ? one.replace(/^[^<]*/, spaced) : one.replace(/(@[^+]*)\++/g, '$1,')))
    .join()
    .replace(/,\+(?=[^@,]*[a-z])/gi, ',');
}

export const email: Kind = {
  recognizes: ({ protocol }) => /^smtps?:$/.test(protocol),
  needs: { from: 'a@b', to: 'a@b' },
  parameters: ['from', 'to', 'hello', 'security'],
  warnings: (_, url) => [
    url.searchParams.has('hello') &&
      helloOf(url) === '' &&
      'hello in url is not used: write a host name, such as mon.example.com',
    url.username === '' && url.password !== '' && 'the password in url is not used: add a user',
  ],
  format: { markup: plain, fits: (text) => bytesOf(text) <= 100_000, isLong: true },
  payload: ({ text }) => ({ body: text }),
  isMail: true,
};
