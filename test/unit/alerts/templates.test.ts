// The Go templates in the labels and annotations of Prometheus's rules.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { parseTemplate } from '../../../src/core/features/templates/parse.ts';
import { alertData, renderTemplate } from '../../../src/core/features/templates/render.ts';
import { sampleOf } from '../../../src/core/features/templates/values.ts';
import { DISKS, TEMPLATE_CASES, TEMPLATE_LABELS, TEMPLATE_VALUE } from '../../support/template-cases.ts';

const test = suite('templates');

const render = (template: string): string =>
  renderTemplate(parseTemplate(template), alertData({ __name__: 'm', ...TEMPLATE_LABELS }, TEMPLATE_VALUE), {
    nowMs: 0,
    query: (promql) => (promql === 'disk' ? DISKS.map(([labels, value]) => sampleOf(labels, value)) : []),
    spend() {},
  });

test('templates give the texts that Prometheus gives', () => {
  for (const [template, text] of TEMPLATE_CASES) assert.is(render(template), text, template);
});

test('a float may be compared with an integer, which Go refuses', () => {
  assert.is(render('{{ gt $value 1 }}'), 'true');
});

test('what is wrong or not supported is found without a series', () => {
  for (const [template, message] of [
    ['{{ $value | humanise }}', 'there is no function humanise; did you mean humanize?'],
    ['{{ $label.device }}', 'there is no variable $label; did you mean $labels?'],
    ['{{ if 1 }}{{ $a := 1 }}{{ end }}{{ $a }}', 'there is no variable $a'],
    ['{{ .device }}', 'write $labels.device'],
    ['{{ value }}', 'value takes 1 argument, not 0'],
    ['{{ $value 1 }}', 'only a function can have arguments'],
    ['{{ if $value }}', '{{ if }} has no {{ end }}'],
    ['{{ end }}', 'unexpected {{ end }}'],
    ['{{ $value', '{{ is not closed'],
    ['{{ template "a" . }}', 'template is not supported'],
    ['{{ ($value | toTime).Format "15:04" }}', 'toTime is not supported'],
    ['{{ printf "%[1]s" "a" }}', '%[ is not supported in printf'],
    [`{{ ${'('.repeat(10_000)} }}`, 'more than 50 levels'],
    ['{{ if 1 }}'.repeat(10_000), 'more than 50 levels'],
  ] as const)
    assert.throws(
      () => parseTemplate(template),
      (error: Error) => error.message.includes(message),
      template.slice(0, 50),
    );
});

test('no template runs for long or fills the memory', () => {
  assert.throws(() => render('{{ range 1000000000 }}{{ end }}'), /takes too long/);
  assert.throws(() => render('{{ $a := "a" }}{{ range 99 }}{{ $a = print $a $a }}{{ end }}'), /characters/);
  assert.throws(() => render('{{ $a := 1 }}{{ range 99 }}{{ $a = args $a $a }}{{ end }}{{ $a }}'), /nested/);
  assert.throws(() => render('{{ printf "%999999999d" 1 }}'), /wider than/);
  assert.throws(() => render('{{ match "(a{1000}){1000}" "a" }}'), /takes too long/);
});

test.run();
