/**
 * Finds the webhooks that a program has registered for itself, when that program's Service is deleted. They
 * would refuse the objects and pods of the remaining application. A chart may remove them in a delete hook,
 * but those hooks do not run.
 */

import type {
  ValidatingWebhook,
  ValidatingWebhookConfiguration,
} from '../../../kubernetes/api/schemas/generated/types/api-admissionregistration-v1.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import type { Term } from '../../component.ts';
import { partOfLabel } from '../../manifest-labels.ts';
import { formatKey } from '../objects/object-key.ts';
import type { Removal } from '../plan/plan-manifests.ts';

const group = 'admissionregistration.k8s.io';
/** After this time, a Service is deleted although it has pods. Those of a lost node never end. */
const maxWaitMilliseconds = 60_000;

export class OrphanedWebhooks {
  readonly #context: Pick<Term, 'client' | 'clock'>;
  /** When each Service was first seen with such a webhook, by its key. */
  readonly #since = new Map<string, number>();

  constructor(context: Pick<Term, 'client' | 'clock'>) {
    this.#context = context;
  }

  /**
   * Returns what to delete now, with the webhooks first. A program such as Kyverno registers its webhooks
   * again while it runs. So their Service stays until its pods have ended, and each round, also that of
   * another leader, finds the webhooks again.
   */
  async plan(removals: readonly Removal[]): Promise<readonly Removal[]> {
    const services = removals.filter(({ place }) => place.resource === 'services');
    if (services.length === 0) return removals;
    // Read the pods first, because a pod can register a webhook just before it ends.
    const withPods = new Set<Removal>();
    for (const service of services) if (await this.#hasPods(service)) withPods.add(service);
    const webhooks = await this.#pruneWebhooks(new Set(services.map(({ key }) => key)));
    const now = this.#context.clock.now();
    const waits = (one: Removal): boolean =>
      withPods.has(one) && now - (this.#since.get(one.key) ?? -Infinity) < maxWaitMilliseconds;
    return [...webhooks, ...removals.filter((one) => !waits(one))];
  }

  async #hasPods({ place }: Removal): Promise<boolean> {
    const selector = Object.entries(
      (await this.#context.client.find(refIn(resources.services, { ...place })))?.spec?.selector ?? {},
    );
    if (selector.length === 0) return false;
    const labelSelector = selector.map((pair) => pair.join('=')).join(',');
    const pods = await this.#context.client.list({
      ...resources.pods,
      namespace: place.namespace,
      labelSelector,
    });
    return pods.items.length > 0;
  }

  /** A configuration that has other webhooks too is not returned. It loses those of the Services at once. */
  async #pruneWebhooks(services: ReadonlySet<string>): Promise<readonly Removal[]> {
    const found: Removal[] = [];
    for (const kind of ['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration']) {
      const of = { group, version: 'v1', resource: `${kind.toLowerCase()}s`, namespace: '' };
      for (const object of (await this.#context.client.list<ValidatingWebhookConfiguration>(of)).items) {
        const { name = '', uid = '', resourceVersion, labels } = object.metadata;
        const all = object.webhooks ?? [];
        const lost = all.map(serviceKeyOf).filter((key) => services.has(key));
        if (labels?.[partOfLabel] !== undefined || lost.length === 0) continue;
        for (const key of lost) if (!this.#since.has(key)) this.#since.set(key, this.#context.clock.now());
        const place = { ...of, name };
        const webhooks = all.filter((one) => !services.has(serviceKeyOf(one)));
        const body = { metadata: { resourceVersion }, webhooks };
        if (webhooks.length === 0) found.push({ key: formatKey({ ...of, kind, name }), place, uid });
        else await this.#context.client.patch(place, { kind: 'merge', body });
      }
    }
    return found;
  }
}

function serviceKeyOf({ clientConfig: { service } }: ValidatingWebhook): string {
  return `Service ${service?.namespace}/${service?.name}`;
}
