// Installs some of the packages in package-lock.json, and later adds others. `npm ci` can only install all of them, and first deletes those
// that a running cluster uses. So it runs in another folder, for a project that has our lock file and fewer dependencies. What is new then
// moves to the same path in our node_modules.
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { root, run } from './commands.mjs';

const readJson = (path) => JSON.parse(fs.readFileSync(path, 'utf8'));
const manifest = readJson(join(root, 'package.json'));
const lock = readJson(join(root, 'package-lock.json'));

/** The file in which npm lists what it has installed. */
const LIST = 'node_modules/.package-lock.json';
const KINDS = ['dependencies', 'optionalDependencies', 'devDependencies'];

export const ALL_PACKAGES = KINDS.flatMap((kind) => Object.keys(manifest[kind]));

/** Returns the path of the package that the one at `from` gets by this name. */
function resolvePackage(from, name) {
  const path = `${from === '' ? '' : `${from}/`}node_modules/${name}`;
  if (path in lock.packages) return path;
  if (from === '') return undefined;
  return resolvePackage(from.slice(0, Math.max(0, from.lastIndexOf('/node_modules/'))), name);
}

/** Returns the paths of the named packages and of all that they need. Optional ones are left out, because most are for other systems. */
function pathsOf(names) {
  const paths = new Set(names.map((name) => `node_modules/${name}`));
  for (const path of paths) {
    if (!(path in lock.packages)) throw new Error(`package-lock.json lacks ${path}; run "npm install" to update it`);
    for (const name of Object.keys(lock.packages[path].dependencies ?? {})) paths.add(resolvePackage(path, name));
  }
  return [...paths].filter((path) => !lock.packages[path].optional);
}

const listedIn = (folder) => (fs.existsSync(join(folder, LIST)) ? readJson(join(folder, LIST)).packages : {});
const isThere = (path) => fs.existsSync(join(root, path, 'package.json'));

/** Deletes the packages that differ from the lock file, or all if npm was interrupted in node_modules. Returns true if it has deleted any. */
export function removeOutdated() {
  if (!fs.existsSync(join(root, 'node_modules'))) return false;
  const listed = listedIn(root);
  const isOutdated = (path) => isThere(path) && listed[path].integrity !== lock.packages[path]?.integrity;
  const outdated = fs.existsSync(join(root, LIST)) ? Object.keys(listed).filter(isOutdated) : ['node_modules'];
  for (const path of outdated) fs.rmSync(join(root, path), { recursive: true, force: true });
  return outdated.length > 0;
}

/** Returns the names of the packages that are missing, or lack one that they need. */
export function findMissing(names) {
  const listed = listedIn(root);
  return names.filter((name) => !pathsOf([name]).every((path) => path in listed && isThere(path)));
}

/**
 * Returns the names of the packages that lack their binary. npm leaves out a binary that does not support the running Node.js, so another
 * version must try again.
 */
export function findWithoutBinary(names) {
  const fits = (allowed, value) => allowed?.includes(value) ?? true;
  const isForUs = ({ os, cpu }) => os !== undefined && fits(os, process.platform) && fits(cpu, process.arch);
  const lacksOneOf = (binaries) => {
    const ours = binaries.filter((path) => path !== undefined && isForUs(lock.packages[path]));
    return ours.length > 0 && !ours.some(isThere);
  };
  const lacksBinary = (path) =>
    lacksOneOf(Object.keys(lock.packages[path].optionalDependencies ?? {}).map((name) => resolvePackage(path, name)));
  return names.filter((name) => lacksOneOf([resolvePackage('', name)]) || pathsOf([name]).some(lacksBinary));
}

function npm(args, cwd) {
  // These undo flags that were meant for an npm that has started the set-up.
  const env = { ...process.env, npm_config_global: 'false', npm_config_dry_run: 'false' };
  const running = process.env.npm_execpath ?? '';
  const all = [...args, '--prefix', cwd];
  if (/npm-cli\.[cm]?js$/.test(running)) return run(process.execPath, [running, ...all], { cwd, env });
  return run('npm', all, { cwd, env });
}

/** Our lock file names no registry. Without the addresses, npm first downloads the list of all versions of each package, which takes longest. */
function withAddresses(packages, registry) {
  const entries = Object.entries(packages).map(([path, entry]) => {
    const name = entry.name ?? path.split('node_modules/').at(-1);
    const resolved = `${registry.replace(/\/$/, '')}/${name}/-/${name.split('/').at(-1)}-${entry.version}.tgz`;
    return [path, path === '' ? entry : { resolved, ...entry }];
  });
  return Object.fromEntries(entries);
}

/** Gives the project in the folder our lock file, and runs `npm ci` there with these flags. */
export async function installLocked(folder, flags) {
  function installFrom(packages) {
    fs.writeFileSync(join(folder, 'package-lock.json'), JSON.stringify({ ...lock, packages }));
    // By default, npm waits more than a minute for a registry that does not respond.
    const retries = ['--fetch-retry-mintimeout=1000', '--fetch-retry-maxtimeout=8000'];
    return npm(['ci', ...flags, '--no-audit', '--no-fund', ...retries], folder);
  }
  const registry = (await npm(['config', 'get', 'registry', '--silent'], folder)).trim();
  try {
    await installFrom(withAddresses(lock.packages, registry));
  } catch (error) {
    if (isUnreachable(error)) throw error;
    // A mirror may keep its archives at other addresses.
    await installFrom(lock.packages);
  }
}

async function installIn(folder, names) {
  const project = { name: 'some-packages', allowScripts: manifest.allowScripts };
  for (const kind of KINDS)
    project[kind] = Object.fromEntries(Object.entries(manifest[kind]).filter(([name]) => names.includes(name)));
  fs.writeFileSync(join(folder, 'package.json'), JSON.stringify(project));
  if (fs.existsSync(join(root, '.npmrc'))) fs.copyFileSync(join(root, '.npmrc'), join(folder, '.npmrc'));
  await installLocked(folder, ['--include=dev']);
}

/** Moves the packages that we lack, with their commands. The list is written last, so that it names only whole packages. */
function takeFrom(folder) {
  const listed = listedIn(root);
  const installed = listedIn(folder);
  const commands = join(folder, 'node_modules/.bin');
  const links = fs.existsSync(commands) ? fs.readdirSync(commands).map((name) => `node_modules/.bin/${name}`) : [];
  // A package comes before those inside it, which move with it.
  const packages = Object.keys(installed).filter((path) => !(path in listed && isThere(path)));
  for (const path of [...packages.sort(), ...links]) {
    if (fs.lstatSync(join(folder, path), { throwIfNoEntry: false }) === undefined) continue;
    fs.rmSync(join(root, path), { recursive: true, force: true });
    fs.mkdirSync(dirname(join(root, path)), { recursive: true });
    fs.renameSync(join(folder, path), join(root, path));
  }
  fs.writeFileSync(join(root, LIST), JSON.stringify({ ...lock, packages: { ...listed, ...installed } }));
}

const isUnreachable = (error) =>
  /ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ETIMEDOUT|ECONNRESET|EHOSTUNREACH|ENETUNREACH|network/.test(error.message);

const UNREACHABLE_ADVICE = `The package registry cannot be reached. Check the network and the proxy (npm config get proxy), or name a mirror:
  npm config set registry https://your.mirror.example/
Then run the same command again.`;

/** @param step names the folder, so that two steps can install at once. */
export async function install(step, names) {
  // Within node_modules, it is on the same file system.
  const folder = join(root, 'node_modules/.cache/vedette', `${step}.new`);
  fs.rmSync(folder, { recursive: true, force: true });
  fs.mkdirSync(folder, { recursive: true });
  try {
    await installIn(folder, names);
    takeFrom(folder);
  } catch (error) {
    if (error.code === 'ENOENT' && error.path === 'npm')
      throw new Error('npm is not on PATH. It comes with Node.js: https://nodejs.org/', { cause: error });
    throw isUnreachable(error) ? new Error(`${error.message}\n\n${UNREACHABLE_ADVICE}`, { cause: error }) : error;
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}
