// `npm run build:lab`: the simulator and the inspector as static files in dist/lab, which any web server can serve.
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { defineConfig, type Plugin } from 'vite';
import solid from 'vite-plugin-solid';
import { pageHead } from '../web/page-head.ts';
import { describeChart } from '../src/actors/base/inspector/describe-chart.ts';
import { drawChart } from '../src/actors/base/inspector/draw-chart.ts';
import { layOutChart } from '../src/actors/base/inspector/lay-out-chart.ts';
import { raftMachine } from '../src/machines/raft/raft-machine.ts';

const path = (name: string) => fileURLToPath(new URL(name, import.meta.url));
const proto = path('../proto');

/** The protobuf packages of other protocols, whose messages the simulator never encodes. */
const UNUSED = ['grpc', 'opentelemetry', 'prometheus'];

/** Generates code only for the messages of snapshots, because the simulator encodes no others. */
function snapshotMessages(): Promise<string> {
  const pbjs: { main(args: string[], done: (error: Error | null, code?: string) => void): void } = createRequire(
    import.meta.url,
  )('protobufjs-cli/pbjs');
  const flags =
    '-t static-module -w es6 --es6 --force-number --no-create --no-verify --no-convert --no-delimited --no-comments --no-service';
  return new Promise((resolve, reject) => {
    pbjs.main([...flags.split(' '), '-p', proto, `${proto}/vedette/v1/snapshot.proto`], (error, code) =>
      error === null
        ? resolve(`${code}\n${UNUSED.map((name) => `export const ${name} = undefined;`).join('\n')}`)
        : reject(error),
    );
  });
}

/** Replaces the few parts of Node that the simulator uses, and adds `virtual:raft-chart`, which is drawn when the lab is built. */
const modules: Readonly<Record<string, () => string | Promise<string>>> = {
  'node:os': () => 'export const constants = { errno: { EDQUOT: 122 } };',
  'node:path': () => "export const dirname = (path) => path.slice(0, path.lastIndexOf('/'));",
  'native-functions': () =>
    `export { crc32c } from ${JSON.stringify(path('../src/core/base/crc32c.ts'))};
     export const nativeWriteDurably = null;`,
  proto: snapshotMessages,
  'virtual:raft-chart': async () => {
    const chart = describeChart(raftMachine);
    return `export default ${JSON.stringify({ ...chart, svg: drawChart(await layOutChart(chart)) })}`;
  },
};

function nameOf(source: string): string | null {
  if (source.endsWith('/stores/native-functions.ts')) return 'native-functions';
  if (source.endsWith('gen/proto.js')) return 'proto';
  return Object.hasOwn(modules, source) ? source : null;
}

const forPages = (): Plugin => ({
  name: 'simulator-for-pages',
  enforce: 'pre',
  resolveId(source, importer) {
    const name = nameOf(source);
    // Vite would only warn, and bundle an empty module.
    if (name === null && source.startsWith('node:')) this.error(`${importer} imports ${source}. Add it to \`modules\``);
    return name === null ? null : `\0${name}`;
  },
  load: (id) => (id.startsWith('\0') ? modules[id.slice(1)]?.() : null),
});

export default defineConfig({
  root: path('.'),
  base: './',
  plugins: [pageHead(), forPages(), solid()],
  build: { outDir: path('../dist/lab'), emptyOutDir: true, target: 'es2023', modulePreload: false },
});
