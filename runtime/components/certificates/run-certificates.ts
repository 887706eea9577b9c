/** Follows Ingresses, Gateways and TLS Secrets on the leading node, and keeps their certificates valid. */

import { runController } from '../../kubernetes/client/machinery/controller.ts';
import { eventRecorder } from '../../kubernetes/client/machinery/record-events.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import type { Term } from '../component.ts';
import { ingressResources, isOwnGateway, isOwnIngress } from '../ingress-api/classes.ts';
import { gatewayResources } from '../ingress-api/gateway-api.ts';
import { CertificateKeeper, type KeeperOptions } from './certificate-keeper.ts';
import { onlyRecords } from './orders/record.ts';
import { onlyTls } from './own-objects.ts';
import { wantedSecrets } from './wanted-secrets.ts';

export interface CertificatesOptions
  extends Pick<
    KeeperOptions,
    'thread' | 'clusterName' | 'settings' | 'isClockSet' | 'machineNames' | 'listIngresses'
  > {
  readonly isTimeAgreed: () => boolean;
  readonly ownHosts: () => readonly string[];
}

/** All certificates are checked at this interval. A timer for each would miss a step of the clock. */
const everyMilliseconds = 10_000;
const key = 'all';

/** Runs until `context.signal` aborts. Returns a function that starts a check at once. */
export function runCertificates(context: Term, options: CertificatesOptions): () => void {
  const { informers } = context;
  const secrets = informers.of(resources.secrets, onlyTls);
  const records = informers.of(resources.secrets, onlyRecords);
  const ingresses = informers.of(ingressResources.ingresses);
  const classes = informers.of(ingressResources.ingressClasses);
  const definitions = informers.of(resources.customResourceDefinitions, { metadataOnly: true });
  const isDefined = (name: string): boolean => definitions.lister.byKey(name) !== null;
  const wake = (): void => queue.add(key);
  let followsGateways = false;
  const ownGateways = () => {
    if (!isDefined(`gateways.${gatewayResources.gateways.group}`)) return [];
    const [all, ofGateways] = [
      informers.of(gatewayResources.gateways),
      informers.of(gatewayResources.gatewayClasses),
    ];
    if (!followsGateways) for (const informer of [all, ofGateways]) informer.listen(wake);
    followsGateways = true;
    return all.lister.all().filter((gateway) => isOwnGateway(gateway, ofGateways.lister.all()));
  };
  const tell = eventRecorder({ ...context, component: 'trivet-certificates' });
  const keeper = new CertificateKeeper({ ...context, ...options, secrets, records, tell, wake });
  const queue = runController(
    {
      name: 'site-certificates',
      sources: [secrets, records, ingresses, classes, definitions].map((informer) => ({
        informer,
        keysOf: () => [key],
      })),
      regularly: { keys: () => [key], everyMilliseconds },
      isCurrent: options.isTimeAgreed,
      observe: () => ({
        ingresses: ingresses.lister.all().filter((ingress) => isOwnIngress(ingress, classes.lister.all())),
        gateways: ownGateways(),
        ownHosts: options.ownHosts(),
        hasCertManager: isDefined('certificates.cert-manager.io'),
      }),
      plan: (users) => [wantedSecrets(users)],
      act: (wanted) => keeper.keep(wanted),
    },
    context,
  );
  return wake;
}
