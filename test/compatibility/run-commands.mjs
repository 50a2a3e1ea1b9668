// Runs commands of a checkout in this process. Each message lists some, and its answer has the exit code and the output of each.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const [node, , checkout] = process.argv;
const main = pathToFileURL(join(checkout, 'dist/src/cli/main.js'));
process.setMaxListeners(0);
let runs = 0;

async function run(args) {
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
    import(`${main}?${runs++}`).catch(reject);
  });
  return { code, ...output };
}

process.on('disconnect', process.exit.bind(process));
process.on('message', async (commands) => {
  const outcomes = [];
  for (const args of commands) outcomes.push(await run(args));
  process.send(outcomes);
});
