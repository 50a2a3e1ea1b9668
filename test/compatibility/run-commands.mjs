// Runs several commands of a checkout in this process, and prints the exit code and the output of each as JSON.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const [node, , checkout, commands] = process.argv;
const main = pathToFileURL(join(checkout, 'dist/src/cli/main.js'));
const exit = process.exit.bind(process);
const print = process.stdout.write.bind(process.stdout);
process.setMaxListeners(0);

const outcomes = [];
for (const args of JSON.parse(commands)) {
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr']) {
    process[name].setMaxListeners(0);
    process[name].write = (text, ...rest) => {
      output[name] += text;
      rest.find((each) => typeof each === 'function')?.();
      return true;
    };
  }
  process.argv = [node, join(checkout, 'bin/vedette.mjs'), ...args];
  const code = await new Promise((resolve, reject) => {
    process.exit = resolve;
    // With another query, Node.js evaluates the entry point again, but not the modules that it imports.
    import(`${main}?${outcomes.length}`).catch(reject);
  });
  outcomes.push({ code, ...output });
}
print(JSON.stringify(outcomes), () => exit(0));
