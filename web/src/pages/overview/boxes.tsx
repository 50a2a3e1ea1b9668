// The smaller parts of the first page.
import { createMemo, Index, Show } from 'solid-js';
import { type Answer, freshValue, lastValue } from '../../answers/answer.ts';
import { AnswerNote, noteOf } from '../../answers/answered.tsx';
import { createAnswer, createRouteAnswer } from '../../answers/read.ts';
import { link } from '../../frame/address.ts';
import { type Json, request } from '../../parts/api.ts';
import { count, day, duration, shortDuration, timeOfDay, whenText } from '../../parts/format.ts';
import { activeAlerts } from '../../store/alerts.ts';
import { clusterHealth } from '../../store/cluster.ts';
import { hostName } from '../../store/host.ts';
import { may } from '../../store/session.ts';
import { serverNow } from '../../stream/connection.ts';
import type { OverviewData } from './overview-data.ts';
import { namesText } from './verdict.ts';
import { byTone, type Check, checkThing, isJob, isSetAside, type Kind, withSuffering } from './watched.ts';

const CHECKS = 7;
const CHANGES = 5;
/** Beyond its limit, the route leaves out the changes of agents first, even the newest. */
const CHANGES_ASKED = { start: '-7d', limit: '200' };
const RARELY_MS = 30_000;
/** Fewer brokers have no majority after a crash. */
const DEMO_BROKERS = 3;

function Tile(props: { kind: Kind; isKnown: boolean; none?: string }) {
  // What is paused or dismissed is not counted as long as there is something else.
  const worst = createMemo(() => props.kind.things.find((one) => !isSetAside(one)) ?? props.kind.things[0]);
  const alike = createMemo(() => props.kind.things.filter(({ state }) => state === worst()?.state));
  const tone = () => (props.isKnown ? (worst()?.tone ?? 'none') : 'none');
  const isOne = () => tone() !== 'ok' && alike().length === 1;
  function detail(): string {
    if (!props.isKnown || alike().length === 0) return '';
    if (tone() !== 'ok') return namesText(alike().map(({ name }) => name));
    const aside = props.kind.things.filter(isSetAside);
    return aside.length > 0 ? `${aside.length} ${aside[0]?.state}` : '';
  }
  return (
    <a href={link((isOne() && worst()?.path) || props.kind.path)} data-tone={tone()}>
      <span>
        {props.kind.title}
        {props.isKnown && alike().length < props.kind.things.length ? ` · ${props.kind.things.length}` : ''}
      </span>{' '}
      <b>
        <i class="sign" data-tone={tone()} />
        {props.isKnown
          ? alike().length === 0
            ? (props.none ?? 'none')
            : `${alike().length} ${worst()?.state}`
          : 'unknown'}
      </b>{' '}
      <span>{detail()}</span>
    </a>
  );
}

export function Tiles(props: { data: OverviewData }) {
  const { ofHosts, ofChecks, isKnown } = props.data;
  const sites = createMemo(() => withSuffering(ofChecks().sites, activeAlerts()));
  return (
    <nav class="card tiles" aria-label="What is watched">
      <Tile kind={ofHosts().hosts} isKnown={isKnown('hosts')} />
      <Tile kind={sites()} isKnown={isKnown('checks')} none="no checks" />
      <Tile kind={ofChecks().jobs} isKnown={isKnown('checks')} />
      <Tile kind={ofHosts().services} isKnown={isKnown('hosts')} />
      <Show when={ofHosts().targets.things.length > 0}>
        <Tile kind={ofHosts().targets} isKnown={isKnown('hosts')} />
      </Show>
    </nav>
  );
}

function resultOf(check: Check): string {
  if (check.paused) return 'paused';
  if (check.state !== 'up') return check.reason === '' ? check.state : `${check.state}: ${check.reason}`;
  if (!isJob(check)) return check.durationMs === null ? 'up' : `up, ${shortDuration(check.durationMs)}`;
  return check.lastPingMs === null ? 'not due yet' : `called ${duration(serverNow() - check.lastPingMs)} ago`;
}

export function SitesAndJobs(props: { data: OverviewData }) {
  const all = createMemo(() =>
    (props.data.checks()?.checks ?? []).map((check) => ({ check, ...checkThing(check) })).sort(byTone),
  );
  return (
    <Show when={all().length > 0}>
      <section class="card box">
        <header>
          <h2>Sites and scheduled jobs</h2>
          <Show when={all().length > CHECKS}>
            <span class="muted small">
              {CHECKS} of {all().length}, the worst first
            </span>
          </Show>
          <a href={link('/checks')}>All checks</a>
        </header>
        <ul class="rows">
          <Index each={all().slice(0, CHECKS)}>
            {(row) => (
              <li data-tone={props.data.isKnown('checks') ? row().tone : 'none'}>
                <i class="sign" data-tone={props.data.isKnown('checks') ? row().tone : 'none'} />
                <a class="grow" href={link(row().path)}>
                  {row().name} <span class="muted small">{isJob(row().check) ? 'job' : ''}</span>
                </a>
                <span class="check-result">
                  {props.data.isKnown('checks') ? '' : 'last known: '}
                  {resultOf(row().check)}
                </span>
              </li>
            )}
          </Index>
        </ul>
      </section>
    </Show>
  );
}

export function LatestChanges() {
  const changes = createAnswer({
    name: 'latest changes',
    ask: (_, signal) =>
      request('GET /api/v1/annotations', { query: { ...CHANGES_ASKED, end: `${Math.ceil(serverNow())}` }, signal }),
    everyMs: RARELY_MS,
  });
  const answer = () => lastValue(changes());
  return (
    <Show when={answer()?.annotations.length || noteOf(changes(), 'the changes')}>
      <section class="card box" data-answer={changes().state}>
        <header>
          <h2>What changed</h2>
        </header>
        <AnswerNote answer={changes()} what="the changes" />
        <ul class="rows">
          <Index each={answer()?.annotations.slice(0, CHANGES)}>
            {(change) => (
              <li>
                <time title={whenText(change().atMs)}>
                  {day(change().atMs) === day(serverNow()) ? timeOfDay(change().atMs, false) : day(change().atMs)}
                </time>
                <span class="grow">
                  <bdi class="brief">{change().text}</bdi>
                  <small>{namesText(change().hosts.map(hostName))}</small>
                </span>
              </li>
            )}
          </Index>
        </ul>
      </section>
    </Show>
  );
}

function backupText(upkeep: Answer<Json<'Upkeep'>>): string {
  const backups = freshValue(upkeep)?.backups;
  if (backups === undefined) return upkeep.state === 'loading' ? '' : 'The state of the backups is not known';
  if (backups.length === 0) return 'No backups are scheduled';
  if (backups.some(({ problem }) => problem !== '')) return 'A backup has failed or is late';
  const oldestMs = Math.min(...backups.map(({ savedMs }) => savedMs ?? 0));
  return oldestMs === 0 ? 'The first backup is scheduled' : `Last backup: ${whenText(oldestMs)}`;
}

function brokersText(isKnown: boolean): string {
  const { state, brokers, brokersUp } = clusterHealth();
  // Brokers without a leader answer nothing else, but still say who is up.
  if (!isKnown && state !== 'none') return 'The state of the brokers is not known';
  return `${brokersUp} of ${count(brokers, 'broker')} up`;
}

export function Itself(props: { data: OverviewData; upkeep: Answer<Json<'Upkeep'>> }) {
  const Entry = (entry: { path: string; title: string; text: string }) => (
    <li>
      <a class="grow" href={link(entry.path)}>
        {entry.title} <small>{entry.text}</small>
      </a>
    </li>
  );
  return (
    <section class="card box">
      <header>
        <h2>vedette itself</h2>
      </header>
      <ul class="rows">
        <Entry path="/upkeep" title="Upkeep" text={backupText(props.upkeep)} />
        <Entry path="/cluster" title="Cluster" text={brokersText(props.data.isKnown('brokers'))} />
        <Entry path="/map" title="Map" text="The whole system, live" />
        <Entry path="/inspector" title="Inspector" text="The statecharts, live" />
      </ul>
    </section>
  );
}

/** Only `vedette up` lets users crash its brokers. */
export function FailureDemo() {
  const faults = createRouteAnswer('GET /api/v1/faults', {
    call: () => (may('admin') ? {} : null),
    everyMs: 10 * RARELY_MS,
  });
  const answer = () => freshValue(faults());
  return (
    <Show when={(answer()?.brokers.length ?? 0) >= DEMO_BROKERS}>
      <section class="card failure-demo">
        <p class="grow">
          <b>Try to break it.</b> {answer()?.brokers.length} brokers run on this machine. Crash their leader, and see
          the others take over without losing a sample.
        </p>
        <a class="as-button" href={link('/map')}>
          Open the failure demo
        </a>
      </section>
    </Show>
  );
}
