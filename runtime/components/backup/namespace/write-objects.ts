/** Writes the objects of a restored namespace through the API, with its validation and admission. */
import { messageOf } from '../../../base/message-of.ts';
import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import { ApiError } from '../../../kubernetes/api/status.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import type { DiscoveredResource } from '../../../kubernetes/client/discover.ts';
import type { ObjectRef } from '../../../kubernetes/client/object-ref.ts';
import { refOf, resourceOf } from '../../manifests/objects/object-key.ts';
import { retainingClaims } from '../../manifests/plan/retaining-claims.ts';
import { fieldManager } from '../site.ts';
import { lostAddress, nameOf } from './describe-plan.ts';
import type { ObjectStep } from './plan-objects.ts';
import { kindOf } from './saved-objects.ts';
import { addressesOf, withoutAddresses } from './service-addresses.ts';

/** Controllers change objects too, so a write can meet a conflict. */
const maxAttempts = 5;

/** One refused object does not stop the others. Any other error does. */
export class ObjectWriter {
  /** Clauses on the objects that the API has refused. */
  readonly failures: string[] = [];
  readonly notes: string[] = [];
  readonly #client: ApiClient;
  readonly #served: readonly DiscoveredResource[];

  constructor(client: ApiClient, served: readonly DiscoveredResource[]) {
    this.#client = client;
    this.#served = served;
  }

  async write({ action, body }: ObjectStep): Promise<void> {
    if (action !== 'create' && action !== 'replace') return;
    let object = body;
    await this.#attempt(body, async (ref) => {
      const present = await this.#client.find(ref);
      // The manifests may just have made a Secret or the Namespace, and a controller the default account.
      await (present === null
        ? this.#client.create(ref, object)
        : this.#client.update(ref, replacing(present, object))
      ).catch((error: unknown) => {
        const refused = refusedAddresses(object, error);
        if (refused.length === 0) throw error;
        this.notes.push(...refused.map(({ text }) => `${lostAddress(object, text)}.`));
        object = withoutAddresses(object, refused);
        throw new ApiError('Conflict', messageOf(error));
      });
    });
  }

  /** Ends the pods of a workload, so that the present program never starts on the restored files. */
  async stop({ body }: ObjectStep): Promise<void> {
    if (!['Deployment.apps', 'StatefulSet.apps'].includes(kindOf(body))) return;
    await this.#attempt(body, async (ref) => {
      const present: ObjectLike<{ spec: object }> = retainingClaims(await this.#client.get(ref));
      await this.#client.update(ref, { ...present, spec: { ...present.spec, replicas: 0 } });
    });
  }

  /**
   * Gives an object its owners, by their present UIDs, and its fields their managers. Otherwise, the next
   * server-side apply of Helm or kubectl would conflict with the restore.
   */
  async link(saved: ApiObject): Promise<void> {
    if (resourceOf(saved, this.#served) === null) return;
    await this.#attempt(saved, async (ref) => {
      const present = await this.#client.find(ref);
      if (present === null) return;
      const known = present.metadata.ownerReferences ?? [];
      const added = known.length > 0 ? [] : await this.#findOwners(saved);
      const isOurs = (present.metadata.managedFields ?? []).some((entry) => entry.manager === fieldManager);
      const managedFields = saved.metadata.managedFields ?? [];
      const changes = [
        ...(added.length > 0 ? [{ ownerReferences: added }] : []),
        ...(isOurs && managedFields.length > 0 ? [{ managedFields }] : []),
      ];
      for (const metadata of changes) await this.#client.patch(ref, { kind: 'merge', body: { metadata } });
    });
  }

  async #findOwners({ metadata }: ApiObject): Promise<readonly object[]> {
    const owners = [];
    for (const reference of metadata.ownerReferences ?? []) {
      const of = resourceOf({ ...reference, metadata: {} }, this.#served);
      const place = { namespace: metadata.namespace ?? '', name: reference.name };
      const owner = of && (await this.#client.find(refOf(of, place)));
      if (owner) owners.push({ ...reference, uid: owner.metadata.uid });
    }
    return owners;
  }

  async #attempt(object: ApiObject, work: (ref: ObjectRef) => Promise<void>): Promise<void> {
    const of = resourceOf(object, this.#served);
    if (of === null) return void this.failures.push(`${nameOf(object)}: the site has no such kind`);
    for (let attempt = 1; ; attempt += 1)
      try {
        return await work(refOf(of, object.metadata));
      } catch (error) {
        if (!(error instanceof ApiError) || error.code === 503 || error.code === 504) throw error;
        if (error.code === 409 && attempt < maxAttempts) continue;
        return void this.failures.push(`${nameOf(object)}: ${explain(object, error)}`);
      }
  }
}

function replacing({ metadata }: ApiObject, body: ApiObject): ApiObject {
  const { labels, annotations, ...kept } = metadata;
  return { ...body, metadata: { ...kept, ...body.metadata } };
}

function refusedAddresses(object: ApiObject, error: unknown) {
  if (kindOf(object) !== 'Service' || !(error instanceof ApiError)) return [];
  const causes = error.details?.causes ?? [];
  return addressesOf(object).filter(({ field }) => causes.some((one) => one.field === field));
}

/** The API's reason for refusing a Secret can quote its values. */
function explain(object: ApiObject, { reason, message, details }: ApiError): string {
  if (kindOf(object) !== 'Secret') return message;
  return [`the API answers ${reason}`, ...(details?.causes ?? []).map(({ field }) => field)].join(', ');
}
