// The boxes of "Add a host", and the flags that they stand for.
import { isLabelName } from '../../../../src/core/data/model/names.ts';
import { shellWord } from '../../../../src/core/host/services/shell.ts';

/** `on` has the flags of a ticked box, and `off` those of an empty one. A box with `off` is ticked at first. */
export const BOXES: readonly Box[] = [
  {
    id: 'services',
    label: 'Services',
    about: 'watch the databases and web servers that it finds',
    off: '--services find',
  },
  { id: 'containers', label: 'Containers', about: 'watch Docker and Podman', off: '--containers off' },
  { id: 'connections', label: 'Connections', about: 'who waits for whom', off: '--connections off' },
  { id: 'journal', label: 'Log lines in alerts', about: 'the last ones before a failure', on: '--journal' },
  { id: 'logs', label: 'Log search', about: 'admins and operators may read all logs', on: "--logs '*'" },
  {
    id: 'checks',
    label: 'Checks',
    about: "run the cluster's checks; this host gets their secrets",
    on: '--run-checks',
  },
  {
    id: 'node',
    label: "node_exporter's series",
    about: "for Grafana's dashboards and Prometheus's rules",
    on: '--node-metrics',
  },
];

interface Box {
  readonly id: string;
  readonly label: string;
  readonly about: string;
  readonly on?: string;
  readonly off?: string;
}

export interface AgentChoices {
  /** '' for the host's own name. */
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The ids of the ticked boxes. */
  readonly ticked: readonly string[];
}

/** Returns words for a shell. @throws Error if a label has a name that the agent would refuse. */
export function agentFlags({ name, labels, ticked }: AgentChoices): string[] {
  const wrong = Object.keys(labels).find((label) => !isLabelName(label));
  if (wrong !== undefined)
    throw new Error(`Labels has the name “${wrong}”. Begin with a letter, and use a-z, A-Z, 0-9 and _ . : / -`);
  return [
    ...(name === '' ? [] : [`--host-id=${shellWord(name)}`]),
    ...Object.entries(labels).map(([label, value]) => `--label ${shellWord(`${label}=${value}`)}`),
    // An agent that is installed again would otherwise keep an earlier `--watch basic`.
    '--watch all',
    ...BOXES.flatMap(({ id, on, off }) => (ticked.includes(id) ? on : off) ?? []),
  ];
}
