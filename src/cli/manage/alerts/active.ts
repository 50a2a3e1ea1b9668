// `vedette alerts list`, `acknowledge`, `unacknowledge` and `end`.
import { userInfo } from 'node:os';
import type { Json } from '../../../actors/base/api/table/json.ts';
import { JOB_SILENT_METRIC } from '../../../core/alerts/rules/built-in.ts';
import { linkMark } from '../../../core/alerts/messages/link-mark.ts';
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { type AskBrokers, findBrokers } from '../../common/ask-brokers.ts';
import type { Values } from '../../common/flags.ts';
import type { Style } from '../../common/print/paint.ts';
import { jsonLine, printable } from '../../common/print/printable.ts';
import { hint } from '../../common/process/process.ts';
import { cell, table } from '../../common/print/table.ts';
import { print, printAnswer, timeText } from '../../common/print/output.ts';

const STYLES: Readonly<Record<string, Style>> = { firing: 'red', pending: 'yellow', recovering: 'yellow' };

type Standing = Pick<Json<'Alert'>, 'state' | 'acknowledged' | 'heldBy' | 'replacedBy'>;

export function stateText({ state, acknowledged, heldBy, replacedBy = [] }: Standing): string {
  if (state !== 'firing') return state;
  if (acknowledged !== null) return `firing, acknowledged by ${acknowledged.by}`;
  if (replacedBy.length > 0) return `firing, replaced by ${replacedBy.join(', ')}`;
  // The labels and the time in an id would make the column wider than a terminal.
  return heldBy === '' ? state : `firing, held back by ${heldBy.replace(/(\/?\{.*)?\/\d+$/s, '')}`;
}

const notifiedText = ({ notified, refusedBy, nextOnDuty }: Json<'Alert'>): string =>
  notified.map((name) => (refusedBy.includes(name) ? `${name} (refused)` : name)).join(', ') ||
  (nextOnDuty ? `nobody is on duty until ${timeText(nextOnDuty.atMs)}` : '–');

/** Says which rules fail. Their alerts are missing from every list. */
export async function warnOfFailingRules(ask: AskBrokers): Promise<void> {
  const [alert, recording] = await Promise.all([ask('GET /api/v1/alerts/rules'), ask('GET /api/v1/recording-rules')]);
  for (const [kind, { rules }] of Object.entries({ rule: alert, 'recording rule': recording }))
    for (const { name, error } of rules)
      if (error !== undefined) hint(printable(`warning: the ${kind} ${name} fails: ${error}`));
  const unknown = alert.rules[0]?.errorUnknown;
  if (unknown !== undefined) hint(`warning: it is not known whether rules fail, because ${unknown}`);
}

function printLogLines({ text, logLineCount, logLines }: Json<'Alert'>): void {
  if (logLineCount === undefined) return;
  const lines = logLines?.map((line) => `${timeText(line.atMs)} ${line.unit}: ${line.text}`);
  const shown = lines ?? ['Only admins and operators see its log lines.'];
  print(`\n${printable(text)}\n${shown.map((line) => `  ${printable(line)}\n`).join('')}`);
}

export async function list(values: Values): Promise<number> {
  const ask = await findBrokers(values);
  // Scripts pass JSON on, and the lines may hold secrets.
  const logLines = values.switch('json') ? 'false' : 'true';
  const answer = await ask('GET /api/v1/alerts', { query: { logLines } }).catch((error: unknown) => {
    if (error instanceof VedetteError && error.field === 'logLines') return ask('GET /api/v1/alerts');
    throw error;
  });
  const { alerts } = answer;
  if (values.switch('json')) print(jsonLine(answer));
  else if (alerts.length === 0) print(answer.complete ? 'There are no active alerts.\n' : 'No alert is known.\n');
  else
    print(
      table(
        ['state', 'severity', 'since', 'alert', 'notified', 'id'],
        alerts.map((alert) => [
          cell(stateText(alert), STYLES[stateText(alert)] ?? 'dim'),
          cell(alert.severity),
          cell(timeText(alert.firedMs || alert.beganMs)),
          cell(alert.textNow ?? alert.text),
          cell(notifiedText(alert)),
          cell(alert.id, 'dim'),
        ]),
      ),
    );
  for (const { rule, hostId, explanation, cause } of values.switch('json') ? [] : alerts) {
    const text = cause ? `likely cause: ${cause.text}${cause.line ? ` │ ${cause.line}` : ''}` : explanation?.text;
    if (text) print(`${printable(`${rule}/${hostId}: ${text}`)}\n`);
  }
  for (const { rule, hostId, acknowledged } of values.switch('json') ? [] : alerts)
    if (acknowledged?.note)
      print(`${printable(`${rule}/${hostId}: note by ${acknowledged.noteBy}: ${acknowledged.note}`)}\n`);
  for (const { rule, hostId, unknown } of values.switch('json') ? [] : alerts)
    if (unknown) print(`${printable(`${rule}/${hostId}: it waits for samples, because ${unknown}`)}\n`);
  for (const alert of values.switch('json') ? [] : alerts) printLogLines(alert);
  await warnOfFailingRules(ask);
  if (!answer.complete)
    hint('warning: this list may be out of date: the broker is catching up, or there is no leader to evaluate rules');
  return 0;
}

/** A container may run as a user without a name. */
export function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return '';
  }
}

/** Returns the ids of the alerts that the words name. A word may also be the short id in the address of an alert's page, which with `orPast` also names a past alert. */
export async function findAlerts(action: string, values: Values, words: readonly string[], { orPast = false } = {}) {
  if (words.length === 0)
    throw invalidArgument(
      'words',
      `vedette alerts ${action} takes the id of an alert, or RULE/HOST; vedette alerts list shows the ids`,
    );
  const ask = await findBrokers(values);
  const { alerts, past } = await ask('GET /api/v1/alerts');
  const ids = words.flatMap((word) => {
    const named = alerts.filter(({ id, rule, hostId }) => word === `${rule}/${hostId}` || word === linkMark(id));
    const fired = named.filter(({ firedMs }) => firedMs > 0);
    // The brokers say why a pending alert cannot be acknowledged.
    const meant = fired.length > 0 ? fired : named;
    if (meant.length > 1 && action === 'accept') {
      const choices = meant.map(({ id, text }) => `\n  ${printable(`'${id}'  ${text}`)}`);
      throw invalidArgument('words', `${word} fits several alerts; name one by its id:${choices.join('')}`);
    }
    if (meant.length > 0) return meant.map(({ id }) => id);
    if (/^[^{]*=[^{]*$/.test(word) && ![...alerts, ...past].some(({ id }) => id === word))
      throw invalidArgument('words', `there is no alert ${word}; put an id with braces in single quotes`);
    return (orPast && past.find(({ id }) => word === linkMark(id))?.id) || word;
  });
  return { ask, ids };
}

const INSTEAD_OF_END = 'To stop its messages, use vedette alerts acknowledge or vedette alerts silence';

export async function end(values: Values, words: readonly string[]): Promise<number> {
  const { ask, ids } = await findAlerts('end', values, words);
  for (const id of ids) {
    const alert = await ask('POST /api/v1/alerts/end', { body: { id } });
    printAnswer(values, alert, `${printable(`ended: ${alert.text}`)}\n`);
    if (alert.ruleNow?.metric !== JOB_SILENT_METRIC)
      hint(`if the problem lasts, the alert begins again and is sent again. ${INSTEAD_OF_END}`);
  }
  return 0;
}

export async function acknowledge(values: Values, words: readonly string[]): Promise<number> {
  const { ask, ids } = await findAlerts('acknowledge', values, words);
  const note = values.optional('note');
  for (const id of ids) {
    const alert = await ask('POST /api/v1/alerts/acknowledge', {
      body: { id, by: userName(), ...(note !== undefined && { note }) },
    });
    const { by = '', atMs = 0 } = alert.acknowledged ?? {};
    const line = `${printable(`acknowledged by ${by} at ${timeText(atMs)}: ${alert.text}`)}\n`;
    printAnswer(values, alert, line);
  }
  return 0;
}

export async function unacknowledge(values: Values, words: readonly string[]): Promise<number> {
  const { ask, ids } = await findAlerts('unacknowledge', values, words);
  for (const id of ids) {
    const alert = await ask('POST /api/v1/alerts/unacknowledge', { body: { id, by: userName() } });
    printAnswer(values, alert, `${printable(`not acknowledged: ${alert.text}`)}\n`);
  }
  return 0;
}
