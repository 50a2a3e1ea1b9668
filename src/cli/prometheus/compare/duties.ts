// Prometheus may do more than scrape and answer: it sends samples and alerts on, and reads other systems. That ends with it.
import { kindOf } from '../../../core/alerts/receivers/all.ts';
import { parseUrl } from '../../../core/base/net/url.ts';
import { type Json, listOf, objectOf, objectsOf, textOf } from '../../../core/base/text/loose-json.ts';
import { findBrokers } from '../../common/ask-brokers.ts';
import type { Values } from '../../common/flags.ts';
import type { Api, Vector } from '../systems.ts';
import { type Findings, noFindings } from './comparison.ts';

/** Their logins and parameters may be secrets. */
const addressesOf = (items: unknown): string[] =>
  objectsOf(items).map((item) => parseUrl(textOf(item['url']))?.host ?? 'an address');

export async function compareRemotes(vedette: Api, config: Json): Promise<Findings> {
  const findings = noFindings();
  for (const address of addressesOf(config['remote_read']))
    findings.differences.push({
      subject: `remote_read from ${address}`,
      text: "Prometheus's queries also read that system, and vedette's cannot. Import its samples, and remove it from Prometheus's file",
    });
  const receivers = addressesOf(config['remote_write']);
  if (receivers.length === 0) return findings;
  const { data } = await vedette<Vector>('query', { query: 'max(vedette_remote_write_failing)' });
  const failing = data.result[0]?.value[1];
  const subject = `remote_write to ${receivers.join(', ')}`;
  const problem =
    failing === undefined
      ? 'the brokers send nothing on. Give them --remote-write, and --remote-write-filter if it has write_relabel_configs'
      : failing !== '0'
        ? "the receiver of the brokers' --remote-write fails, or refuses samples"
        : receivers.length > 1 && 'the brokers send to only one receiver';
  const text = `${problem}. If a receiver is vedette, or is not needed, remove it from Prometheus's file`;
  if (problem) findings.differences.push({ subject, text });
  else
    findings.notes.push(
      `Prometheus has a ${subject}, and the brokers send samples on, too. Check that their --remote-write has that address.`,
    );
  return findings;
}

export async function compareAlerting(config: Json, values: Values): Promise<Findings> {
  const findings = noFindings();
  const alerting = objectOf(config['alerting']);
  const managers = objectsOf(alerting['alertmanagers']);
  if (managers.length === 0) return findings;
  if ([alerting, ...managers].some((holder) => listOf(holder['alert_relabel_configs']).length > 0))
    findings.differences.push({
      subject: 'alert_relabel_configs',
      text: "Prometheus changes or drops alerts before it sends them, and vedette does not. Put these labels into the rules, and remove it from Prometheus's file",
    });
  const { receivers } = await (await findBrokers(values))('GET /api/v1/alerts/receivers');
  if (receivers.some((receiver) => kindOf(receiver).managesAlerts)) return findings;
  const text = 'Prometheus sends alerts to it, but it is no receiver of vedette';
  if (receivers.length === 0) findings.differences.push({ subject: 'Alertmanager', text });
  else findings.notes.push(`Alertmanager: ${text}. Alerts go only to its other receivers.`);
  return findings;
}
