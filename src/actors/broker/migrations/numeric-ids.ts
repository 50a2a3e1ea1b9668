// Release 0.1.0 read an unquoted `01` in a configuration file as a number, and stored the id `1`. That file must still start its broker.

/** Returns the id under which the data directory knows a broker. */
export function storedBrokerId(id: string, stored: readonly string[]): string {
  const number = String(Number(id));
  return number !== 'NaN' && !stored.includes(id) && stored.includes(number) ? number : id;
}
