// Checks of the URLs of HTTP servers and proxies.
export const isHttp = (text: string): boolean => URL.canParse(text) && /^https?:$/.test(new URL(text).protocol);

export function isProxyUrl(text: string): boolean {
  if (!isHttp(text)) return false;
  const { username, password } = new URL(text);
  return decoded(`${username}:${password}`) !== null;
}

export function decoded(part: string): string | null {
  try {
    return decodeURIComponent(part);
  } catch {
    return null;
  }
}
