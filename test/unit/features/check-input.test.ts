// What people type or write to get a check, on the page and with `vedette checks`.
import { strict as assert } from 'node:assert';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import { checkFormat } from '../../../src/cli/manage/checks/check-files.ts';
import { readEntries } from '../../../src/cli/common/files/named-entries.ts';
import { checkName } from '../../../src/core/base/check-name.ts';
import { calledAs, completeUrl, nameFor, titleFor, withoutAddress } from '../../../src/core/features/checks/guess.ts';
import { fc } from '../../support/fast-check.ts';
import { tempDirectory } from '../../support/temp.ts';

test('an address gets a scheme and a name', () => {
  for (const [typed, url, name] of [
    [' example.com ', 'https://example.com', 'example.com'],
    ['www.Example.com/a?to=http://b', 'https://www.Example.com/a?to=http://b', 'example.com'],
    ['bücher.example', 'https://bücher.example', 'xn--bcher-kva.example'],
    ['printer', 'http://printer', 'printer'],
    ['10.0.0.1', 'http://10.0.0.1', '10.0.0.1'],
    ['db:5432', 'tcp://db:5432', 'db-5432'],
    ['localhost:24353', 'http://localhost:24353', 'localhost-24353'],
    ['[::1]:8080', 'http://[::1]:8080', '1-8080'],
    ['app:9000/health', 'http://app:9000/health', 'app-9000'],
    ['ops:secret@app:8443', 'https://ops:secret@app:8443', 'app-8443'],
    ['tls://taken.example', 'tls://taken.example', 'taken.example-2'],
    ['dns://10.0.0.53/example.com?type=MX', 'dns://10.0.0.53/example.com?type=MX', 'dns-example.com'],
  ] as const)
    assert.deepEqual([completeUrl(typed), nameFor(url, ['taken.example'])], [url, name]);
});

test('any text gets a valid name', () => {
  const parts = fc.constantFrom(...'a www . : / @ ? [ ] _ ü 1 80 443 3000 dns:// .local'.split(' '), 'x'.repeat(70));
  fc.assert(
    fc.property(fc.array(parts), (some) => void checkName(nameFor(completeUrl(some.join('')), ['check']))),
    { numRuns: 1_000 },
  );
});

test('a file keeps texts as they are written, and each mistake has its line', () => {
  const path = join(tempDirectory('checks'), 'checks.yml');
  const lines = [
    '\ufeffchecks:',
    '  home: https://example.com',
    '  nas: { url: "https://nas", insecure: true, expect: { status: 200, text: 1.10 } }',
    '  shop:',
    '    url: https://ops:secret@example.com',
    '    expect:',
    '      status: fine',
    '  bare: ops:secret@example.com',
    '---',
    'checks: { home: "tls://example.com" }',
  ];
  writeFileSync(path, lines.join('\r\n'), 'utf16le');
  const { entries: checks, problems } = readEntries(checkFormat, [path], assert.fail);
  assert.deepEqual(Object.fromEntries(checks), {
    home: { url: 'https://example.com' },
    nas: { url: 'https://nas', insecure: true, expect: { status: '200', text: '1.10' } },
  });
  assert.deepEqual(
    problems.map((problem) => problem.slice(path.length).split(' ', 4).join(' ')),
    [':7: shop: expect.status is', ':8: bare: url must', ':10: home: an earlier'],
  );
  assert.doesNotMatch(problems.join(), /secret/);
});

test('a suggested title says what is checked, and has no secret', () => {
  for (const [typed, title] of Object.entries({
    'example.com': '',
    'ops:secret@example.com:8443/secret?secret': 'example.com:8443',
    '10.77.0.2': 'Web site on 10.77.0.2',
    'ping://10.77.0.2': 'Ping to 10.77.0.2',
    'db:5432': 'PostgreSQL on db',
    'tcp://[::1]:9999': 'Port 9999 on [::1]',
    'smtp://mail:587': 'SMTP on mail:587',
    'dns://10.0.0.53/example.com?type=MX': 'DNS of example.com',
  }))
    assert.equal(titleFor(completeUrl(typed), nameFor(completeUrl(typed), [])), title);
});

test('a title that was made from an address loses it for the public, and one that people typed stays', () => {
  for (const [typed, shown] of Object.entries({
    'www.example.com': 'Web site',
    'example.com:8443': 'Web site',
    '127.0.0.1:24351': 'Web site',
    printer: 'Web site',
    'ping://10.77.0.2': 'Ping',
    'db:5432': 'PostgreSQL',
    'tcp://[::1]:9999': 'Service',
    'imaps://mail': 'IMAPS',
    'dns://10.0.0.53/example.com?type=MX': 'DNS',
  })) {
    const url = completeUrl(typed);
    for (const name of [nameFor(url, []), nameFor(url, [nameFor(url, [])])])
      assert.equal(withoutAddress(titleFor(url, name) || name, name), shown);
  }
  for (const [title, name] of Object.entries({ shop: 'shop', 'Shop on web': 'web', 'example.com': 'shop' }))
    assert.equal(withoutAddress(title, name), title);
});

test('a check may be called anything', () => {
  assert.deepEqual(calledAs('backup', []), { name: 'backup' });
  assert.deepEqual(calledAs('Nightly backup', ['nightly-backup']), {
    name: 'nightly-backup-2',
    title: 'Nightly backup',
  });
  assert.equal(calledAs('Büro (alt)', []).name, 'buro-alt');
  assert.equal(calledAs('备份', []).name, 'check');
});

test.run();
