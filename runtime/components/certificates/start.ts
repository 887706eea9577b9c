/** Starts the addon `certificates`. Its work is done on one node. */

import { AdminRefusal } from '../../admin/server.ts';
import { derived } from '../../base/derived.ts';
import { messageOf } from '../../base/message-of.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import { JobThread } from '../../base/threads/job-thread.ts';
import { addonSettings } from '../../config/addons/list.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import type { Informer } from '../../kubernetes/client/machinery/informer.ts';
import { keyOf, resources } from '../../kubernetes/client/object-ref.ts';
import type { ComponentContext, NodeServices, RunningComponent, Server } from '../component.ts';
import { standardPorts } from '../ingress/declaration.ts';
import { servingAddresses } from '../ingress-api/serving-nodes.ts';
import { componentClient } from '../runner/rights.ts';
import { isClockSet } from './clock-is-set.ts';
import { expiryMetric } from './expiry-metric.ts';
import { machineNamesOf, ownHostsOf } from './machine-names.ts';
import { methods } from './methods.ts';
import { authorityRef, onlyTls, readProblems, removeOwnObjects } from './own-objects.ts';
import { runCertificates } from './run-certificates.ts';
import type * as signing from './signing.ts';
import { onlyCertificates, pairIn } from './tls-secret.ts';

export { rights } from './rights.ts';

const onlyDefaults = 'only for Ingresses that name no Secret; for all: trivet enable certificates';

export function start({
  config,
  configChanges,
  server,
  members,
  startThread,
}: ComponentContext): RunningComponent {
  const settings = () => addonSettings(config(), 'certificates');
  const thread = new JobThread<typeof signing>({
    title: 'the thread that signs certificates',
    start: () => startThread('siteCertificates'),
    restMilliseconds: 10_000,
  });
  let secrets: Informer | null = null;
  return {
    lead: (context, tracked) => {
      secrets = context.informers.of(resources.secrets, onlyTls);
      const nodes = context.informers.of(resources.nodes);
      const wake = runCertificates(context, {
        client: clientOf(tracked),
        thread,
        settings,
        clusterName: config().cluster.name,
        // Nothing is signed until the names of the machines are known.
        isTimeAgreed: () => members.isTimeAgreed() && nodes.hasSynced(),
        machineNames: derived(() => [config(), nodes.lister.all().map(keyOf)], machineNamesOf),
        ownHosts: () => ownHostsOf(config(), nodes.lister.all()),
        isClockSet: () => isClockSet(members.nowMilliseconds()),
        listIngresses: async () => {
          const { items } = await clientOf(tracked).list({ ...resources.nodes, namespace: '' });
          return servingAddresses(items).map((host) => ({ host, port: standardPorts.http }));
        },
      });
      configChanges.listen(wake, context.signal);
      context.signal.addEventListener('abort', () => {
        secrets = null;
      });
    },
    metrics: { node: async () => [expiryMetric(secrets?.lister.all() ?? [])] },
    details: () => (settings().enabled ? [] : [onlyDefaults]),
    clusterProblems: async () =>
      listedProblems('CertificateFault', 'Addon certificates', await readProblems(clientOf(server))),
    methods: methods.serve({ 'certificates.ca': () => exportAuthority(clientOf(server)) }),
    stop: () => thread.close(),
  };
}

export function cleanUp(
  { server }: NodeServices,
  { deleteData }: { readonly deleteData: boolean },
): Promise<void> {
  return removeOwnObjects(clientOf(server), deleteData);
}

export async function exportAuthority(client: ApiClient): Promise<{ certificate: string }> {
  const secret = await client.find(authorityRef).catch((error: unknown) => {
    throw new AdminRefusal(
      'unavailable',
      `The CA of the site cannot be read now (${messageOf(error)}): try again.`,
    );
  });
  const certificate = onlyCertificates(pairIn(secret).chain);
  if (certificate !== '') return { certificate };
  throw new AdminRefusal(
    'unavailable',
    'The site has no CA yet: try again in a few seconds, or see trivet addons.',
  );
}

function clientOf(server: Server): ApiClient {
  return componentClient(server, 'trivet-certificates/1');
}
