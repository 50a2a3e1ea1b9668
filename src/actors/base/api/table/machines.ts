// The routes for statecharts, live or in a recording.
import type { Entries } from './entry.ts';

const read = { at: 'both', access: 'viewer' } as const;
const query = { within: { about: 'The time to look back; `10s` by default.' } } as const;

export const machines = {
  'GET /api/v1/machines': {
    summary: 'Lists the running statecharts of a broker and its agents. A dashboard lists those of all processes.',
    ...read,
    query: {
      kind: { about: 'Such as `raft` or `host`.' },
      state: { about: 'A state. It also selects the states within it.' },
      q: { about: 'Part of an id or of a state.' },
    },
    answer: 'MachineList',
  },
  'GET /api/v1/machines/{id}': {
    summary: 'Returns a statechart that runs or has recently ended, with its context and last transitions.',
    ...read,
    params: { id: 'Such as `broker-1/raft/control`.' },
    answer: 'MachineDetail',
  },
  'GET /api/v1/transitions': {
    summary: 'Lists the recent changes of state of statecharts, also of those that have ended.',
    ...read,
    query: {
      ...query,
      machines: { about: 'An id or a glob, such as `*/raft/control`; all by default. It may be repeated.' },
    },
    answer: 'TransitionList',
  },
  'GET /api/v1/messages': {
    summary:
      'Lists the messages of the control group. Votes are always recorded, and the others until ten seconds after the last request.',
    ...read,
    query,
    answer: 'SeenMessages',
    dashboardAnswer: 'MessageList',
  },
  'GET /api/v1/lanes': {
    summary: 'Returns the past of each member of the control group, also of those that no longer answer.',
    at: 'dashboard',
    access: 'viewer',
    answer: 'LaneList',
  },
  'GET /api/v1/charts/{name}': {
    summary: 'Returns the states and arrows of a statechart. A dashboard adds its picture.',
    ...read,
    params: { name: 'The field `machine` of a running statechart.' },
    answer: 'Chart',
    dashboardAnswer: 'DrawnChart',
  },
  'GET /api/v1/batch-steps': {
    summary: "Lists the steps that a host's rows take. They are recorded until ten seconds after the last request.",
    ...read,
    query: { host: { about: 'The name of a host with an agent.', isRequired: true } },
    answer: 'BatchSteps',
  },
  'GET /api/v1/recording': {
    summary: 'Returns the recording that is open.',
    at: 'inspect',
    access: 'viewer',
    answer: 'Recording',
  },
} as const satisfies Entries;
