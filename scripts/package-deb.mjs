// Makes the Debian package from the files of an archive. Its scripts are in scripts/debian.
import {
  chmodSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';

const COMPLETIONS = {
  bash: 'usr/share/bash-completion/completions/vedette',
  zsh: 'usr/share/zsh/vendor-completions/_vedette',
  fish: 'usr/share/fish/vendor_completions.d/vedette.fish',
};

/** The variables are those of Debian's own tools. */
const maintainer = () => `${process.env.DEBFULLNAME || 'vedette'} <${process.env.DEBEMAIL || 'root@localhost'}>`;

const controlText = (version, architecture, kibibytes) => `Package: vedette
Version: ${version}
Architecture: ${architecture}
Maintainer: ${maintainer()}
Installed-Size: ${kibibytes}
Depends: libc6 (>= 2.28), libgcc-s1, libstdc++6, passwd
Recommends: ca-certificates, curl, iproute2, iputils-ping, libatomic1
Section: admin
Priority: optional
Description: monitoring for fleets of hosts
 Agents sample their hosts every second. Brokers keep the samples, answer
 queries and send alerts, and a dashboard shows them live.
 .
 The package starts nothing. "vedette install server" sets up the services.
`;

const COPYRIGHT = `vedette
Copyright: the authors of vedette

It is under the Apache License, version 2.0. On Debian, its text is in
/usr/share/common-licenses/Apache-2.0.

The package bundles Node.js and libraries. Their licences are in
/usr/lib/vedette/node/LICENSE and /usr/lib/vedette/THIRD-PARTY.md.
`;

const changelogText = (version) => `vedette (${version}) stable; urgency=medium

  * /usr/lib/vedette/CHANGELOG.md says what is new, and what you must do.

 -- ${maintainer()}  ${new Date().toUTCString().replace('GMT', '+0000')}
`;

/** @param home the unpacked archive, which is moved. @returns the path of the package. */
export function buildDeb({ root, home, archives, version, cpu, level, run }) {
  const architecture = cpu === 'x64' ? 'amd64' : cpu;
  const tree = join(dirname(home), 'deb');
  function place(path) {
    mkdirSync(dirname(join(tree, path)), { recursive: true });
    return join(tree, path);
  }
  const writeZipped = (path, text) => writeFileSync(place(`${path}.gz`), gzipSync(text, { level: 9 }));

  renameSync(home, place('usr/lib/vedette'));
  symlinkSync('../lib/vedette/bin/vedette', place('usr/bin/vedette'));
  for (const [shell, path] of Object.entries(COMPLETIONS))
    writeFileSync(place(path), run(join(root, 'bin/vedette'), ['completion', shell], root));
  const pages = JSON.parse(run(process.execPath, ['scripts/package-man.mjs'], root));
  for (const [name, text] of Object.entries(pages)) writeZipped(`usr/share/man/man1/${name}.1`, text);
  writeFileSync(place('usr/share/doc/vedette/copyright'), COPYRIGHT);
  writeZipped('usr/share/doc/vedette/changelog', changelogText(version));
  cpSync(join(root, 'scripts/debian/lintian-overrides'), place('usr/share/lintian/overrides/vedette'));
  run('chmod', ['-R', 'u=rwX,go=rX', tree], root);
  // Nothing runs npm's command or those of libraries, and they would ask for a Node.js of the system.
  const unused = ['usr/lib/vedette/node_modules', 'usr/lib/vedette/bin/vedette.mjs'];
  run('find', [...unused, '-type', 'f', '-exec', 'chmod', '644', '{}', '+'], tree);

  const kibibytes = Number.parseInt(run('du', ['-sk', tree], root), 10);
  const sums = run('sh', ['-c', 'find usr -type f -exec md5sum {} +'], tree);
  writeFileSync(place('DEBIAN/md5sums'), sums);
  writeFileSync(place('DEBIAN/control'), controlText(version, architecture, kibibytes));
  for (const name of ['postinst', 'prerm', 'postrm']) {
    const script = readFileSync(join(root, 'scripts/debian', name), 'utf8');
    writeFileSync(place(`DEBIAN/${name}`), script.replaceAll('@VERSION@', version));
  }
  for (const name of ['', ...readdirSync(join(tree, 'DEBIAN'))])
    chmodSync(join(tree, 'DEBIAN', name), ['control', 'md5sums'].includes(name) ? 0o644 : 0o755);
  const deb = join(archives, `vedette_${version}_${architecture}.deb`);
  // Every dpkg reads gzip, and xz would take minutes.
  run('dpkg-deb', ['--root-owner-group', '-Zgzip', `-z${level}`, '--build', tree, deb], root);
  return deb;
}
