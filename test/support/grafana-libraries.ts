// Loads the parts of Grafana that compute, from the packages of scripts/npm-libraries.mjs. A test that uses them has the mark
// `// needs: grafana`. Their other dependencies, such as React, are replaced by a stand-in that accepts any call.
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { compileFunction } from 'node:vm';
import { rolldown } from 'rolldown';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';

const MODULES = fileURLToPath(new URL('.cache/grafana/node_modules/', packageRoot));
const SCENES = `${MODULES}@grafana/scenes/dist/esm/variables`;
const PROMETHEUS = `${MODULES}@grafana/prometheus/dist/esm`;

const ENTRY = `
  export {
    createTheme, dateMath, fieldReducers, getDisplayProcessor, getFieldDisplayName, getValueFormats, rangeUtil, reduceField, standardTransformers,
    standardTransformersRegistry, toDataFrame, transformDataFrame,
  } from ${JSON.stringify(`${MODULES}@grafana/data/dist/esm/index.mjs`)};
  export { formatRegistry } from ${JSON.stringify(`${SCENES}/interpolation/formatRegistry.js`)};
  export { metricNamesToVariableValues } from ${JSON.stringify(`${SCENES}/variants/query/utils.js`)};
  export { interpolateQueryExpr } from ${JSON.stringify(`${PROMETHEUS}/escaping.mjs`)};
  export { transformV2 } from ${JSON.stringify(`${PROMETHEUS}/result_transformer.mjs`)};`;

const anything: object = new Proxy(function () {}, {
  get: (_, name) => (name === Symbol.toPrimitive ? () => '' : anything),
  apply: () => anything,
  construct: () => anything,
});

/** The bundle copies each module, and keeps only its own properties and its prototype. */
const anyModule = new Proxy(anything, { getPrototypeOf: () => anything });

const STAND_INS: Readonly<Record<string, object>> = {
  '@grafana/i18n': { t: (_: string, english: string) => english },
  // With this switch, Grafana escapes double quotes, without which such a value breaks the query.
  '@grafana/runtime': { config: { featureToggles: { prometheusSpecialCharsInLabelValues: true } } },
};

/** The libraries are not there when the types are checked. */
// oxlint-disable-next-line typescript/no-explicit-any
export type Untyped = any;

export async function loadGrafana(): Promise<Untyped> {
  const bundle = await rolldown({
    input: 'entry',
    logLevel: 'silent',
    external: (id) => !/^(?:entry$|[./]|@grafana\/(?:data|schema)$)/.test(id),
    plugins: [
      { name: 'entry', resolveId: (id) => (id === 'entry' ? id : null), load: (id) => (id === 'entry' ? ENTRY : null) },
    ],
  });
  const { output } = await bundle.generate({ format: 'cjs' });
  await bundle.close();
  const load = createRequire(MODULES);
  const require = (id: string): unknown =>
    STAND_INS[id] ?? (/^(?!@)/.test(id) && existsSync(MODULES + id.split('/')[0]) ? load(id) : anyModule);
  const exports = {};
  compileFunction(output[0].code, ['exports', 'require', 'window', 'navigator'])(
    exports,
    require,
    {},
    { languages: ['en'] },
  );
  return exports;
}
