// A dashboard behind a proxy may be under a path, such as /vedette. Some proxies remove it from requests, and others do not, so the server
// accepts both forms. All addresses that it sends have the base path.
import { invalidArgument } from '../../../core/base/errors.ts';

/** These characters need no escape in a URL, a cookie or HTML. */
const SEGMENT = /^(?!\.+$)[\w.~-]+$/;

/**
 * Returns the base path with a slash before it and none after it; '' for the root.
 * @param isOwn says whether the dashboard has paths that begin with a segment. A request for those could be read in two ways.
 * @throws VedetteError INVALID_ARGUMENT
 */
export function parseBasePath(text: string, isOwn: (segment: string) => boolean = () => false): string {
  const segments = text.split('/').filter((segment) => segment !== '');
  const refuse = (why: string) => invalidArgument('base-path', `--base-path ${JSON.stringify(text)} ${why}`);
  if (!segments.every((segment) => SEGMENT.test(segment)))
    throw refuse(
      'is not a path of letters, digits and - . _ ~. Write it without scheme and host, for example /vedette',
    );
  const [first] = segments;
  if (first !== undefined && isOwn(first))
    throw refuse(`cannot be used, because the dashboard has its own /${first}. Use another path, for example /vedette`);
  return segments.map((segment) => `/${segment}`).join('');
}

export function withoutBasePath(path: string, basePath: string): string {
  if (path === basePath) return '/';
  return path.startsWith(`${basePath}/`) ? path.slice(basePath.length) : path;
}
