// Packs the client by itself, as the npm package `vedette-client`. Its types need no zod, which is many times its size.
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';

/** Writes the package to the folder `home`, and returns the path of its tarball. */
export async function packClient({ root, home, archives, run }) {
  // On a fresh checkout, these exist only after the set-up.
  const { build } = await import('rolldown');
  const { z } = await import('zod');
  const { schemas } = await import(pathToFileURL(join(root, 'dist/src/actors/base/api/table/schemas.js')).href);

  function write(path, text) {
    mkdirSync(dirname(join(home, path)), { recursive: true });
    writeFileSync(join(home, path), text);
  }
  function copyTypes(path) {
    if (existsSync(join(home, path))) return;
    const text = readFileSync(join(root, 'dist', path), 'utf8');
    write(path, text.replace("import type { z } from 'zod';", '').replace(/z\.output<(.*?)>/, '$1'));
    for (const [, other] of text.matchAll(/(?:from |import\()['"](\..*?)\.ts['"]/g))
      copyTypes(join(path, '..', `${other}.d.ts`));
  }

  const input = ['src/client/node.ts', 'src/client/browser.ts'];
  await build({ cwd: root, input, platform: 'neutral', external: /^(?:node:|rxjs$|ws$)/, output: { dir: home } });
  const registry = z.registry();
  for (const [id, schema] of Object.entries(schemas)) registry.add(schema, { id });
  const { __shared, ...named } = z.toJSONSchema(registry).schemas;
  const types = Object.entries({ ...named, ...__shared?.$defs }).map(
    ([id, node]) => `type $${id} = ${typeOf(node)};\n`,
  );
  const fields = Object.entries(schemas).map(([name, schema]) => `${name}: $${registry.get(schema).id};\n`);
  write(
    'src/actors/base/api/table/schemas.d.ts',
    `${types.join('')}export declare const schemas: {\n${fields.join('')}};\n`,
  );
  copyTypes('src/client/node.d.ts');

  const { version, license, type, engines, dependencies: all } = JSON.parse(readFileSync(join(root, 'package.json')));
  const exports = {
    types: './src/client/node.d.ts',
    browser: './browser.js',
    node: './node.js',
    default: './browser.js',
  };
  // With a range, a program and the client share one RxJS. The types of two copies do not fit together.
  const dependencies = { rxjs: `^${all.rxjs}`, ws: `^${all.ws}` };
  write(
    'package.json',
    JSON.stringify({ name: 'vedette-client', version, license, type, engines, exports, dependencies }, null, 2),
  );
  cpSync(join(root, 'LICENSE'), join(home, 'LICENSE'));
  cpSync(join(root, 'docs/client.md'), join(home, 'README.md'));
  return join(archives, run('npm', ['pack', '--silent', '--pack-destination', archives], home).trim());
}

/** Turns a JSON Schema into a type. test/integration/tools/package.test.ts compares the results with the types of zod. */
function typeOf(node) {
  const { $ref, type, properties = {}, required = [], additionalProperties, prefixItems, items = {} } = node;
  if ($ref) return `$${$ref.split('/').at(-1)}`;
  if ('const' in node || node.enum) return (node.enum ?? [node.const]).map((one) => JSON.stringify(one)).join(' | ');
  if (node.anyOf ?? node.oneOf) return (node.anyOf ?? node.oneOf).map(typeOf).join(' | ');
  if (Array.isArray(type)) return type.map((one) => typeOf({ ...node, type: one })).join(' | ');
  if (type === 'array') return prefixItems ? `[${prefixItems.map(typeOf).join(', ')}]` : `(${typeOf(items)})[]`;
  if (type !== 'object') return type === 'integer' ? 'number' : (type ?? 'unknown');
  const fields = Object.entries(properties).map(([name, field]) => {
    const comment = field.description ? `/** ${field.description.replaceAll('*/', '*\\/')} */\n` : '';
    return `${comment}${JSON.stringify(name)}${required.includes(name) ? '' : '?'}: ${typeOf(field)};\n`;
  });
  return `{\n${fields.join('')}${additionalProperties ? `[name: string]: ${typeOf(additionalProperties)};\n` : ''}}`;
}
