// Templates of messages, and what Alertmanager 0.33 makes of them. test/prometheus/alertmanager.test.ts asks the real one.
export const CASE_LABELS = { alertname: 'Full', a: 'b c&ü/+' };

/** All are HTML. */
export const MESSAGE_CASES: readonly (readonly [source: string, text: string])[] = [
  ['{{ "DISK full_now web-1a db.EXAMPLE éCOLE" | title }}', 'Disk Full_now Web-1A Db.example École'],
  ['{{ .CommonLabels | print | safeHtml }}', 'alertname=Full, a=b c&ü/+'],
  ['{{ $l := .CommonLabels.Remove (stringSlice "a") }}{{ $l }} {{ $l.SortedPairs }}', 'alertname=Full alertname=Full'],
  ['<a href="http://a/?q={{ .CommonLabels.a }}">{{ "a b" }}</a>', '<a href="http://a/?q=b%20c%26%c3%bc%2f%2b">a b</a>'],
  [`<a href='{{ "http://a/b c?d=%20&e=(%)" }}'>`, `<a href='http://a/b%20c?d=%20&amp;e=%28%25%29'>`],
  ['<a href="/#{{ "a&b" | urlquery }}" title="{{ "a b" }}">', '<a href="/#a%26b" title="a b">'],
  ['<img src="{{ "data:a" }}">', '<img src="#ZgotmplZ">'],
];
