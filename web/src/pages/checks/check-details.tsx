// What an opened check shows: for a service, the result of each agent and charts; for a job, the command that it must run.
// Both have their history.
import { Index, type JSX, lazy, onMount, Show } from 'solid-js';
import { hostPath, link } from '../../frame/address.ts';
import { labelsText } from '../../parts/form-dialog.tsx';
import { duration, spanText } from '../../parts/format.ts';
import { hostName } from '../../store/host.ts';
import { CheckHistory } from './check-history.tsx';
import { CertificateLeft, now, StateMark, timeText } from './check-row.tsx';
import type { Check } from './checks-data.ts';
import { JobCommand, jobText } from './job.tsx';

const CheckCharts = lazy(async () => ({ default: (await import('./check-charts.tsx')).CheckCharts }));

const PHASES = [
  ['dns', 'DNS'],
  ['connect', 'Connect'],
  ['tls', 'TLS'],
  ['wait', 'Wait'],
  ['transfer', 'Transfer'],
] as const;

function settingsText(check: Check): string {
  const { every = '', timeout = '', from, expect = {}, method, body, headers = {}, ca, insecure } = check;
  return [
    `Every ${spanText(every)}, with a timeout of ${timeout.endsWith('ms') ? timeout : spanText(timeout)}`,
    labelsText(from) && `from agents with ${labelsText(from)}`,
    expect.status && `expects status ${[expect.status].flat().join(' or ')}`,
    expect.text && `expects “${expect.text}”`,
    expect.absent && `forbids “${expect.absent}”`,
    method && (body ? `${method} with a body` : method),
    Object.keys(headers).length > 0 && `sends ${Object.keys(headers).join(', ')}`,
    ca && 'trusts its own authority',
    insecure && 'accepts an invalid certificate',
  ]
    .filter(Boolean)
    .join(' · ');
}

const relationsText = ({ belongsTo, dependsOn, warnings = [] }: Check): string =>
  [
    belongsTo && `belongs to ${hostName(belongsTo)}`,
    dependsOn && `depends on ${dependsOn.join(', ')}`,
    ...warnings.map((warning) => `warning: ${warning}`),
  ]
    .flatMap((text) => (text ? ` · ${text}` : []))
    .join('');

function Agents(props: { agents: Check['agents'] }) {
  const phases = () => PHASES.filter(([phase]) => props.agents.some((agent) => phase in agent.phases));
  return (
    <div class="check-agents">
      <table>
        <thead>
          <tr>
            <th>Agent</th>
            <th>Result</th>
            <Index each={phases()}>{(phase) => <th class="number wide-only">{phase()[1]}</th>}</Index>
            <th class="number">Total</th>
            <th class="number wide-only">Certificate</th>
            <th class="number wide-only">Last run</th>
          </tr>
        </thead>
        <tbody>
          <Index each={props.agents}>
            {(agent) => (
              <tr>
                <td>
                  <a href={link(hostPath(agent().hostId))}>{agent().hostId}</a>{' '}
                  <span class="muted">{agent().zone}</span>
                </td>
                <td>
                  <StateMark group={agent().state} /> {agent().reason || agent().state}
                </td>
                <Index each={phases()}>
                  {(phase) => <td class="number wide-only">{timeText(agent().phases[phase()[0]])}</td>}
                </Index>
                <td class="number">{timeText(agent().durationMs)}</td>
                <td class="number wide-only">
                  <CertificateLeft endMs={agent().certificateEndMs} renewal={agent().renewal} />
                </td>
                <td class="number wide-only">
                  {agent().atMs === null ? '–' : `${duration(now() - (agent().atMs ?? 0))} ago`}
                </td>
              </tr>
            )}
          </Index>
        </tbody>
      </table>
    </div>
  );
}

/** @param props.children its buttons. */
export function CheckDetails(props: { check: Check; children: JSX.Element }) {
  let place!: HTMLDivElement;
  onMount(() => place.parentElement?.scrollIntoView({ block: 'nearest' }));
  const isJob = () => props.check.url === '';
  return (
    <div class="check-details" ref={place}>
      <div class="check-settings">
        <p class="muted">
          {props.check.title !== undefined && `Name: ${props.check.name} · `}
          {isJob() ? jobText(props.check) : settingsText(props.check)}
          {relationsText(props.check)}
        </p>
        {props.children}
      </div>
      <Show when={!isJob()} fallback={<JobCommand check={props.check} />}>
        <Show when={props.check.agents.length > 0}>
          <Agents agents={props.check.agents} />
        </Show>
      </Show>
      <CheckHistory check={props.check} />
      <Show when={!isJob()}>
        <CheckCharts
          name={props.check.name}
          every={props.check.every ?? ''}
          timeout={props.check.timeout ?? ''}
          createdMs={props.check.createdMs ?? 0}
        />
      </Show>
    </div>
  );
}
