import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Route } from '../actors/base/api/http-route.ts';
import { drawInThread } from '../actors/base/inspector/draw-in-thread.ts';
import type { Recording } from '../actors/base/inspector/recording.ts';
import { decodeRecording } from '../actors/base/inspector/recording-file.ts';
import { packageRoot } from '../actors/base/stores/package-root.ts';
import { startHttpServer } from '../actors/transports/http/http-server.ts';
import { openStaticFiles, type StaticFiles } from '../actors/transports/http/static-files.ts';
import { describeFileError, invalidArgument, notFound } from '../core/base/errors.ts';
import { parseAddress } from '../core/base/text/units.ts';
import { checkExposure, insecureFlag } from './common/process/check-exposure.ts';
import { checkFree } from './common/process/check-free.ts';
import type { Command, Values } from './common/flags.ts';
import { announce, stopSignal } from './common/process/process.ts';
import { dashboardRoute } from '../actors/base/api/route.ts';
import { SUMMARIES } from './summaries.ts';

export const inspectCommand: Command = {
  name: 'inspect',
  summary: SUMMARIES.inspect,
  words: 'FILE',
  flags: {
    listen: { value: 'ADDR', default: '127.0.0.1:8090', help: 'address for browsers' },
    insecure: insecureFlag,
  },
  run: inspect,
};

async function inspect(values: Values): Promise<number> {
  const [file, extra] = values.words;
  if (file === undefined || extra !== undefined)
    throw invalidArgument('words', 'vedette inspect takes one recording: vedette inspect run.vrec');
  const address = parseAddress(values.text('listen'), 'listen');
  checkExposure(values, { listen: address }, () => 'and nothing is encrypted. Use 127.0.0.1.');
  const recording = decodeRecording(readRecording(file), file);
  await checkFree(address, 'listen');
  const pages = openStaticFiles(fileURLToPath(new URL('dist/web', packageRoot)), []);
  // Every page is the inspector, because those of the dashboard need a cluster.
  const files: StaticFiles = {
    ...pages,
    serve: (path, request, response) =>
      pages.serve(path.startsWith('/assets/') ? path : '/inspect.html', request, response),
  };
  const http = await startHttpServer({ address, routes: recordingRoutes(recording), files });
  announce(`${recording.title}: http://${address}/`);
  await stopSignal();
  await new Promise<void>((done) => http.stop(done));
  return 0;
}

function readRecording(file: string): Uint8Array {
  try {
    return readFileSync(file);
  } catch (error) {
    throw invalidArgument('file', describeFileError(file, error));
  }
}

function recordingRoutes({ charts, ...recording }: Recording): Route[] {
  return [
    dashboardRoute('GET /api/v1/recording', () => recording),
    dashboardRoute('GET /api/v1/charts/{name}', async ({ params }) => {
      const chart = charts.find(({ machine }) => machine === params.name);
      if (chart === undefined) throw notFound('name', `the recording has no chart ${params.name}`);
      return { ...chart, svg: await drawInThread(chart) };
    }),
  ];
}
