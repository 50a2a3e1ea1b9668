// The view "Services" of the page "Targets": the services of all hosts, the worst first.
import { createMemo, Index } from 'solid-js';
import { Answered } from '../../answers/answered.tsx';
import { link, query, setQuery } from '../../frame/address.ts';
import { createFleet } from '../../store/fleet.ts';
import { byTone, serviceThing } from '../overview/watched.ts';
import { TargetViews } from '../targets/target-views.tsx';
import { createCoverage } from './coverage-data.ts';
import { Gaps } from './gaps.tsx';

const GAPS_SHOWN = 20;
const ROWS_SHOWN = 100;

export function AllServices() {
  const data = createCoverage(createFleet());
  const search = () => query('q') ?? '';
  const found = createMemo(() => {
    const words = search().toLowerCase().split(/\s+/);
    return data
      .services()
      .filter(({ name, port, host }) => words.every((word) => `${name}:${port} ${host}`.toLowerCase().includes(word)));
  });
  const things = createMemo(() => found().map(serviceThing).sort(byTone));
  function note(): string {
    if (found().length > ROWS_SHOWN) return `${ROWS_SHOWN} of ${found().length} services, the worst first`;
    if (found().length > 0) return 'The services that agents have found';
    return search() ? 'No service matches.' : 'No agent has found a service, such as PostgreSQL, Redis or nginx.';
  }
  return (
    <>
      <div class="head">
        <h1>Targets</h1>
        <TargetViews />
        <div class="controls">
          <input
            type="search"
            placeholder="Service or host"
            aria-label="Search services"
            value={search()}
            onInput={(event) => setQuery({ q: event.currentTarget.value }, 'replace')}
          />
        </div>
      </div>
      <Answered
        answer={data.answer()}
        what="the services"
        isNone={() => found().length === 0}
        none={
          <section class="card gaps">
            <h2>{note()}</h2>
          </section>
        }
      >
        {() => (
          <div class="all-services">
            <Gaps data={data} services={found()} most={GAPS_SHOWN} />
            <section class="card gaps">
              <h2>{note()}</h2>
              <Index each={things().slice(0, ROWS_SHOWN)}>
                {(thing) => (
                  <div class="gap">
                    <a href={link(thing().path)}>{thing().name}</a>
                    <span class="pill" data-tone={thing().tone}>
                      {thing().state}
                    </span>
                  </div>
                )}
              </Index>
            </section>
          </div>
        )}
      </Answered>
    </>
  );
}
