// Go templates, and what Prometheus makes of them. test/prometheus/alerts.test.ts has promtool confirm each.

export const TEMPLATE_LABELS = { instance: 'db-1.example.com:9100', device: 'sda', size: '2048', text: 'a b&c/é' };
export const TEMPLATE_VALUE = 1234.5;
/** The result of the query `disk`. */
export const DISKS = [
  [{ __name__: 'disk', device: 'sdb' }, 2],
  [{ __name__: 'disk', device: 'sda' }, 1],
] as const;

export const TEMPLATE_CASES: readonly (readonly [template: string, text: string])[] = [
  ['{{ $labels.device }} {{.Labels.device}} {{ $.Labels.device }} [{{ $labels.none }}]', 'sda sda sda []'],
  ['{{ $value }} {{ .Value }} [{{ $externalLabels.zone }}]', '1234.5 1234.5 []'],
  ['{{ $labels }}', 'map[__name__:m device:sda instance:db-1.example.com:9100 size:2048 text:a b&c/é]'],
  [
    '{{ 100000.0 }} {{ 1e6 }} {{ 1234567.0 }} {{ 0.0001 }} {{ 0.00001 }} {{ -0.5 }}',
    '100000 1e+06 1.234567e+06 0.0001 1e-05 -0.5',
  ],
  ['{{ 30 }} {{ 0x1f }} {{ 010 }} {{ \'a\' }} {{ true }} {{ `a\\n` }} {{ "a\\tb}}" }}', '30 31 8 97 true a\\n a\tb}}'],
  ['{{ printf "%.0f %.0f %.0f %.1f %.2f" $value 0.5 1.5 0.25 1.005 }}', '1234 0 2 0.2 1.00'],
  [
    '{{ printf "%f|%8.2f|%-8.1f|%08.2f|%+.1f|%.f" 1.5 1.5 1.5 -1.5 1.5 9.9 }}',
    '1.500000|    1.50|1.5     |-0001.50|+1.5|10',
  ],
  [
    '{{ printf "%e %.2E %g %.3g %.4g %.4g %.2v" $value $value $value $value 9999.9 0.0 0.126 }}',
    '1.234500e+03 1.23E+03 1234.5 1.23e+03 1e+04 0 0.13',
  ],
  [
    '{{ printf "%d %03d %x %s %q %.2s %5s %t 100%%" 7 7 255 "a" "b" "xyz" "é" true }}',
    '7 007 ff a "b" xy     é true 100%',
  ],
  ['{{ printf "%d %s %.2f" $value $value "abc" }}', '%!d(float64=1234.5) %!s(float64=1234.5) %!f(string=ab)'],
  [
    '{{ printf "%s %s" "a" }} {{ printf "a" 1 }} {{ $value | printf "%.1f%" }}',
    'a %!s(MISSING) a%!(EXTRA int=1) 1234.5%!(NOVERB)',
  ],
  [
    '{{ humanize $value }} {{ 0 | humanize }} {{ 0.0012 | humanize }} {{ -1e30 | humanize }} {{ 999.99 | humanize }}',
    '1.234k 0 1.2m -1e+06Y 1000',
  ],
  ['{{ $labels.size | humanize1024 }} {{ 1000 | humanize1024 }} {{ 3e9 | humanize1024 }}', '2ki 1000 2.794Gi'],
  ['{{ 0.12345678 | humanizePercentage }} {{ "NaN" | humanize }} {{ "+Inf" | humanizeDuration }}', '12.35% NaN +Inf'],
  [
    '{{ 180000 | humanizeDuration }}|{{ -3661 | humanizeDuration }}|{{ 61.9 | humanizeDuration }}',
    '2d 2h 0m 0s|-1h 1m 1s|1m 1s',
  ],
  ['{{ 12.345678 | humanizeDuration }} {{ 0.0123 | humanizeDuration }} {{ 0 | humanizeDuration }}', '12.35s 12.3ms 0s'],
  [
    '{{ 1700000000 | humanizeTimestamp }}|{{ 1700000000.25 | humanizeTimestamp }}',
    '2023-11-14 22:13:20 +0000 UTC|2023-11-14 22:13:20.249 +0000 UTC',
  ],
  ['{{ if gt $value 2000.0 }}a{{ else if $labels.none }}b{{ else if ge $value 1e3 }}c{{ else }}d{{ end }}', 'c'],
  [
    '{{ eq $labels.device "x" "sda" }} {{ ne 1 2 }} {{ lt "a" "b" }} {{ le 2.0 1.0 }} {{ not "" }}',
    'true true true false true',
  ],
  ['{{ or $labels.none $labels.device }} {{ and 1 0 }} {{ and 1 "b" }} {{ or 1 (query "none" | first) }}', 'sda 0 b 1'],
  [
    '{{ with $labels.device }}on {{ . }}{{ end }}{{ with $labels.none }}x{{ else }}, {{ .Value }}{{ end }}',
    'on sda, 1234.5',
  ],
  [
    '{{ range $name, $text := $labels }}{{ if match "^(s|d)" $name }}{{ $name }}={{ $text }};{{ end }}{{ end }}',
    'device=sda;size=2048;',
  ],
  ['{{ range $labels }}{{ if eq . "m" }}{{ continue }}{{ end }}{{ . }}{{ break }}{{ end }}', 'sda'],
  ['{{ $s := "" }}{{ if true }}{{ $s = "s" }}{{ $s := "x" }}{{ end }}disk{{ $s }}', 'disks'],
  ['a \n {{- " b " -}} \n c {{/* }} */}}{{- /* d */ -}} e {{-3}}', 'a b c e -3'],
  [
    '{{ len $labels.text }} {{ index $labels "device" }} {{ slice $labels.device 1 }} {{ print 1 2 "a" 3 }}',
    '8 sda da 1 2a3',
  ],
  [
    '{{ $labels.text | urlquery }} {{ $labels.text | html }} {{ "a*~" | urlquery }}',
    'a+b%26c%2F%C3%A9 a b&amp;c/é a%2A~',
  ],
  ['{{ "ab c-d_e" | title }} {{ $labels.device | toUpper }} {{ toLower "É" | safeHtml }}', 'Ab C-D_e SDA é'],
  [
    '{{ $labels.instance | stripPort }} {{ $labels.instance | stripDomain }} {{ stripPort "[::1]:80" }} {{ stripDomain "10.0.0.1:80" }}',
    'db-1.example.com db-1:9100 ::1 10.0.0.1:80',
  ],
  [
    '{{ reReplaceAll "(.*):(?P<port>.*)" "${port}@$1 $$ $1x" $labels.instance }}|{{ reReplaceAll "a*" "-" "baac" }}',
    '9100@db-1.example.com $ |-b-c-',
  ],
  [
    '{{ parseDuration "1h30m" }} {{ (args 1 "b").arg1 }} {{ graphLink "a > 1" }}',
    '5400 b /graph?g0.expr=a+%3E+1&g0.tab=0',
  ],
  ['{{ range query "disk" | sortByLabel "device" }}{{ .Labels.device }}={{ .Value }} {{ end }}.', 'sda=1 sdb=2 .'],
  [
    '{{ with printf "%s" "disk" | query | sortByLabel "device" }}{{ . | first | value }} {{ index . 1 | label "device" }}{{ end }}',
    '1 sdb',
  ],
  ['{{ range query "none" }}a{{ else }}none{{ end }} {{ query "disk" | len }}', 'none 2'],
];
