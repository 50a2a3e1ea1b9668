// The templates that Alertmanager has built in. Users' templates call them by name, and may define them anew. Titles have the form that
// filters in mail programs expect. Texts are vedette's own message (`.VedetteText`), which fits the service and is escaped for it.
import { parseTemplate, type Template } from '../../features/templates/parse.ts';
import { ALERTMANAGER } from './dialect.ts';

export const calling = (name: string): string => `{{ template "${name}" . }}`;

/** Its text is the zone of `.Local`. Any broker may send a message, so none of their zones counts. Stored routes depend on this name. */
export const ZONE_TEMPLATE = 'vedette.zone';

const SUBJECT = [
  '{{ $others := .CommonLabels.Remove .GroupLabels.Names }}',
  '[{{ with .Alerts.Firing }}FIRING:{{ len . }}{{ else }}RESOLVED{{ end }}] {{ join " " .GroupLabels.Values }} ',
  '{{ if $others }}({{ join " " $others.Values }}){{ end }}',
].join('');

const alertList = (newline: string): string =>
  [
    '{{ range $alert := . }}{{ $alert.Labels.alertname }}',
    '{{ range $name, $text := $alert.Annotations }}- {{ $name }}: {{ $text }}',
    '{{ end }}{{ range $name, $text := $alert.Labels.Remove (stringSlice "alertname") }}- {{ $name }} = {{ $text }}',
    '{{ end }}{{ with $alert.GeneratorURL }}{{ . }}',
    '{{ end }}{{ end }}',
  ].join(newline);

/** Each source, and the names that it has. */
const SOURCES: readonly (readonly [source: string, names: string])[] = [
  ['vedette', '__alertmanager'],
  ['{{ with .ExternalURL }}{{ . }}/alerts{{ end }}', '__alertmanagerURL'],
  [SUBJECT, '__subject'],
  [alertList('\n'), '__text_alert_list'],
  [alertList('\n\n'), '__text_alert_list_markdown'],
  [calling('__text_alert_list'), 'pagerduty.default.instances'],
  [calling('__alertmanager'), 'slack.default.username mattermost.default.username pagerduty.default.client'],
  [calling('__alertmanagerURL'), 'slack.default.titlelink mattermost.default.titlelink pagerduty.default.clientURL'],
  [
    calling('__subject'),
    'slack.default.title mattermost.default.title discord.default.title msteams.default.title msteams.default.summary msteamsv2.default.title email.default.subject pagerduty.default.description',
  ],
  [calling('slack.default.title'), 'slack.default.fallback'],
  [calling('mattermost.default.title'), 'mattermost.default.fallback'],
  ['{{ if .Alerts.Firing }}danger{{ else }}good{{ end }}', 'slack.default.color mattermost.default.color'],
  [
    '{{ safeHtml .VedetteText }}',
    'slack.default.text mattermost.default.text discord.default.message msteams.default.text msteamsv2.default.text telegram.default.message',
  ],
  [
    '',
    '__description slack.default.callbackid slack.default.pretext slack.default.iconemoji slack.default.iconurl slack.default.footer discord.default.content email.default.html',
  ],
];

let parsed: ReadonlyMap<string, Template> | undefined;

export const defaultTemplates = (): ReadonlyMap<string, Template> =>
  (parsed ??= new Map(
    SOURCES.flatMap(([source, names]) => {
      const template = parseTemplate(source, ALERTMANAGER, new Map());
      return names.split(' ').map((name) => [name, template] as const);
    }),
  ));
