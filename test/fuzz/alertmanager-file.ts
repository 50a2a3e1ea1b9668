// Reads an alertmanager.yml, and makes the message of each integration.
import { readDocuments } from '../../src/actors/base/stores/yaml-documents.ts';
import { isAlertmanagerFile, readAlertmanagerFile } from '../../src/core/alerts/alertmanager/read-file.ts';
import { allRoutes, isMuted, parseRouteTree } from '../../src/core/alerts/alertmanager/route-tree.ts';
import { createRouted } from '../../src/core/alerts/alertmanager/routed.ts';
import { payloadOf } from '../../src/core/alerts/messages/payloads.ts';
import { ABOUT_CLUSTER, type NotifiedAlert } from '../../src/core/alerts/messages/notification.ts';
import { parseReceiver } from '../../src/core/alerts/receivers/parse-receiver.ts';

const NOW = Date.UTC(2027, 0);
const ALERT: NotifiedAlert = {
  ...ABOUT_CLUSTER,
  id: 'a',
  rule: 'a',
  severity: 'a',
  value: 1,
  text: 'a',
  why: '',
  firedMs: NOW,
  endedMs: null,
};
const PORTS = {
  lose() {},
  note() {},
  readFile: (path: string) => path,
  findFiles: (pattern: string) => [pattern],
  localZone: 'UTC',
};

export function sendToIntegrations(yaml: string): void {
  const documents = readDocuments(yaml);
  for (const { content } of Array.isArray(documents) ? documents : []) {
    if (!isAlertmanagerFile(content)) continue;
    const { tree, integrations } = readAlertmanagerFile(content, PORTS);
    const routed = createRouted(parseRouteTree(tree), () => ({}));
    for (const route of allRoutes(routed.tree.root)) isMuted(route, NOW);
    for (const { body } of integrations) if (body !== null) payloadOf({ ...parseReceiver(body), routed }, [ALERT], NOW);
  }
}
