// The charts of one check. They are loaded on demand, because panels bring the parser of PromQL.
import { createPageView, TimeControls } from '../../charts/time-controls.tsx';
import { WhatChanged } from '../../explain/what-changed.tsx';
import { Panel } from '../../panels/panel.tsx';

export function CheckCharts(props: { name: string; every: string; timeout: string; createdMs: number }) {
  const view = createPageView();
  function series(metric: string): string {
    const selector = `${metric}{check=${JSON.stringify(props.name)}}`;
    const recent = `last_over_time(${selector}[2 * ${props.every} + ${props.timeout}])`;
    // PromQL looks back five minutes. That would leave gaps between rare runs, and go on with the line of a dead agent.
    const all = /^(?:[5-9]m|\d\d+m|\d+[hd])$/.test(props.every) ? recent : `${selector} and ${recent}`;
    // Earlier samples are those of a deleted check with this name.
    return `${all} and on () vector(time()) >= ${Math.floor(props.createdMs / 1000)}`;
  }
  return (
    <>
      <div class="controls">
        <TimeControls view={view} />
      </div>
      <div class="check-charts">
        <Panel
          title="Response time"
          view={view}
          queries={[{ promql: series('check_duration_seconds'), name: '{{instance}}' }]}
        />
        <Panel
          title="Mean time of each phase"
          kind="stack"
          view={view}
          queries={[{ promql: `avg by (phase) (${series('check_phase_duration_seconds')})`, name: '{{phase}}' }]}
        />
      </div>
      <WhatChanged view={view} hosts={[]} metric="*,check.*" />
    </>
  );
}
