/** Returns the code with which a worker thread loads a file. @param name without its ending. @param beside the URL of a file in its folder. */
export function threadProgram(name: string, beside: string): string {
  // The program runs from source in development, and from dist otherwise.
  const isSource = beside.endsWith('.ts');
  const load = `import(${JSON.stringify(new URL(`./${name}.${isSource ? 'ts' : 'js'}`, beside).href)})`;
  // A thread does not inherit the loader for TypeScript.
  return isSource ? `import('tsx/esm/api').then(({ register }) => { register(); return ${load}; })` : load;
}
