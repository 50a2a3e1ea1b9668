// The HTTP routes for live statecharts.
import { invalidArgument } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { durationOf } from '../../../core/base/text/units.ts';
import { globsLength } from '../../../core/data/model/names.ts';
import type { MachineFilter } from '../../../streams/charts/inspector.ts';
import type { Route } from '../api/http-route.ts';
import type { AskMachines, MachineQuestion } from './machine-questions.ts';
import { relayRoute } from '../api/route.ts';

const FILTERS = ['kind', 'state', 'q'] as const;

/** The answers come from several processes. machine-questions.ts and dashboard/machines.ts give them their types. */
export function machineRoutes(ask: AskMachines): Route[] {
  return [
    relayRoute('GET /api/v1/machines', ({ query }) => ask({ about: 'machines', filter: filterOf(query) })),
    relayRoute('GET /api/v1/machines/{id}', ({ params }) => ask({ about: 'machine', id: params['id'] ?? '' })),
    relayRoute('GET /api/v1/transitions', ({ query }) =>
      ask({ about: 'transitions', withinMs: withinOf(query), ...machinesOf(query) }),
    ),
    relayRoute('GET /api/v1/messages', ({ query }) => ask({ about: 'messages', withinMs: withinOf(query) })),
    relayRoute('GET /api/v1/charts/{name}', ({ params }) => ask({ about: 'chart', name: params['name'] ?? '' })),
  ];
}

function filterOf(query: URLSearchParams): MachineFilter {
  const given = FILTERS.map((name) => [name, query.get(name) ?? ''] as const);
  return Object.fromEntries(given.filter(([, value]) => value !== ''));
}

function machinesOf(query: URLSearchParams): { readonly machines?: string[] } {
  const machines = query.getAll('machines').filter((glob) => glob !== '');
  const { globsLengthMax } = limits.inspector;
  if (globsLength(machines) >= globsLengthMax)
    throw invalidArgument('machines', `the globs of machines must have fewer than ${globsLengthMax} characters in all`);
  return machines.length === 0 ? {} : { machines };
}

function withinOf(query: URLSearchParams): number {
  const text = query.get('within') ?? '10s';
  const within = durationOf(text);
  if (within !== null && within <= limits.inspector.withinMaxMs) return within;
  const most = limits.inspector.withinMaxMs / 60_000;
  throw invalidArgument('within', `within=${text}: write a duration of at most ${most}m, e.g. 30s`);
}

/** The path of a question to a broker or dashboard. */
export function pathOf(question: MachineQuestion): string {
  switch (question.about) {
    case 'machines': {
      const query = new URLSearchParams({ ...question.filter }).toString();
      return `/api/v1/machines${query === '' ? '' : `?${query}`}`;
    }
    case 'machine':
      return `/api/v1/machines/${encodeURIComponent(question.id)}`;
    case 'transitions': {
      const machines = (question.machines ?? []).map((glob) => `&machines=${encodeURIComponent(glob)}`);
      return `/api/v1/transitions?within=${question.withinMs}ms${machines.join('')}`;
    }
    case 'messages':
      return `/api/v1/messages?within=${question.withinMs}ms`;
    case 'chart':
      return `/api/v1/charts/${encodeURIComponent(question.name)}`;
  }
}
