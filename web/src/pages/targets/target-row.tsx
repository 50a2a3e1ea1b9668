// One target: its state and last scrape. Opened, it shows its labels before and after relabelling.
import { createSignal, For, Show } from 'solid-js';
import { hostPath, link } from '../../frame/address.ts';
import { explorePath } from '../../panels/panel-spec.ts';
import { count, duration, shortDuration } from '../../parts/format.ts';
import { browserNow } from '../../parts/now.ts';
import { serverNow } from '../../stream/connection.ts';
import { type Active, kubernetesName, type Target } from './targets-data.ts';

const MARKS = { up: 'online', down: 'offline', unknown: 'unknown' } as const;

export const HealthMark = (props: { health: Active['health'] }) => (
  <i class="mark" data-state={MARKS[props.health]} role="img" aria-label={props.health} title={props.health} />
);

const hasScraped = ({ lastScrape }: Active): boolean => Date.parse(lastScrape) > 0;

function agoText(target: Active): string {
  browserNow();
  return hasScraped(target) ? `${duration(serverNow() - Date.parse(target.lastScrape))} ago` : 'not scraped yet';
}

const Labels = (props: { title: string; labels: Readonly<Record<string, string>> }) => (
  <div>
    <h3 class="muted small">{props.title}</h3>
    <dl>
      <For each={Object.keys(props.labels)}>
        {(name) => (
          <>
            <dt class="muted">{name}</dt>
            <dd>{props.labels[name]}</dd>
          </>
        )}
      </For>
    </dl>
  </div>
);

function Settings(props: { target: Active }) {
  const series = () => {
    const { job = '', instance = '' } = props.target.labels;
    return explorePath({
      queries: [{ promql: `up{job=${JSON.stringify(job)}, instance=${JSON.stringify(instance)}}` }],
    });
  };
  return (
    <p class="muted">
      Every {props.target.scrapeInterval}, with a timeout of {props.target.scrapeTimeout}.{' '}
      {props.target.scrapeGroup === ''
        ? 'No other agent takes it over.'
        : `The agents of the group ${props.target.scrapeGroup} share it.`}{' '}
      <a href={link(series())}>Open in Explore</a>
    </p>
  );
}

export function TargetRow(props: { target: Target }) {
  const [isOpen, setOpen] = createSignal(false);
  return (
    <div class="target" data-health={props.target.active?.health ?? 'dropped'}>
      <div class="target-line">
        <button type="button" class="plain" aria-expanded={isOpen()} onClick={() => setOpen(!isOpen())}>
          <Show when={props.target.active}>{(active) => <HealthMark health={active().health} />}</Show>
          <Show when={kubernetesName(props.target)} fallback={props.target.name}>
            {(name) => (
              <span>
                {name()} <span class="muted target-url">{props.target.name}</span>
              </span>
            )}
          </Show>
        </button>
        <Show when={props.target.active}>
          {(active) => (
            <>
              <span class="muted">{hasScraped(active()) ? count(active().lastScrapeSamples, 'sample') : ''}</span>
              <span class="muted" title="The duration of the last scrape">
                {hasScraped(active()) ? shortDuration(active().lastScrapeDuration * 1000) : ''}
              </span>
              <span class="muted">{agoText(active())}</span>
            </>
          )}
        </Show>
        <span class="muted target-agent">
          by <a href={link(hostPath(props.target.agent))}>{props.target.agent}</a>
        </span>
      </div>
      <Show when={props.target.active?.lastError}>{(text) => <p class="target-error small">{text()}</p>}</Show>
      <Show when={props.target.discoveredLabels['__scraped_by__']}>
        {(job) => <p class="target-note muted small">The scrape job {job()} scrapes this URL already.</p>}
      </Show>
      <Show when={isOpen()}>
        <div class="target-labels small">
          <Show when={props.target.active}>
            {(active) => (
              <>
                <Settings target={active()} />
                <Labels title="Labels" labels={active().labels} />
              </>
            )}
          </Show>
          <Labels title="Before relabelling" labels={props.target.discoveredLabels} />
        </div>
      </Show>
    </div>
  );
}
