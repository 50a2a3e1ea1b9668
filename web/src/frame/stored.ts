/** Local storage may be disabled in the browser. Then a choice is lost when the page is reloaded. */
export function stored<T>(access: () => T): T | null {
  try {
    return access();
  } catch {
    return null;
  }
}
