/** Applies single objects for `manifests-keeper.ts`, and records events about them. */

import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '../../../base/message-of.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { ApiError } from '../../../kubernetes/api/status.ts';
import { eventRecorder, type RecordEvent } from '../../../kubernetes/client/machinery/record-events.ts';
import type { Term } from '../../component.ts';
import { partOfLabel } from '../../manifest-labels.ts';
import { isSecret, withField } from '../objects/edit-object.ts';
import { beforeRecreate } from '../plan/fit-manifest.ts';
import { isFinished, runOf } from '../plan/job-runs.ts';
import { keepAnnotation, keepingFields, keptFieldsOf } from '../plan/kept-fields.ts';
import type { Apply, WantedObject } from '../plan/plan-manifests.ts';
import { KeyedChecksums, uses } from '../read/defaults/keyed-checksums.ts';
import { withoutQueries } from '../trial/read-rules.ts';
import { readOwnValues } from './generated/own-values.ts';
import { lacksValues, type ObjectValues, type SiteValues, withValues } from './generated/site-values.ts';
import type { Refusal } from './inventory.ts';

/** A reason longer than this is truncated, because an API error can quote the whole object. */
const maxReasonLength = 300;
type Context = Pick<Term, 'client' | 'clock' | 'log'> & { readonly inventory: string };

const contested = 'Another source has this object with other values: keep it in only one source. ';
const overtaken = 'Somebody else has just changed it, so it is applied in the next round.';

export class ObjectApplier {
  readonly checksums: KeyedChecksums;
  readonly #context: Context;
  readonly #record: RecordEvent;
  /**
   * For each manifest, the resource version after its last apply. The map's keys are compared by object
   * identity, so all manifests of a new list are applied again.
   */
  readonly #appliedVersions = new WeakMap<ApiObject, string>();
  /** The last reason why an object was refused, by key, so that each event is written only once. */
  readonly #reported = new Map<string, string>();
  #ownValues: ObjectValues['ownValues'] = null;

  constructor(context: Context) {
    const { client, inventory, clock, log } = context;
    this.checksums = new KeyedChecksums(client);
    this.#context = context;
    this.#record = eventRecorder({ client, component: inventory, clock, log });
  }

  /** Lets the round apply a workload again if the site's own values change one of its Secrets. */
  followOwnValues(wanted: readonly WantedObject[], values: SiteValues): void {
    const secrets = wanted.filter(({ key, manifest }) => isSecret(manifest) && values.get(key)?.ownValues);
    this.#ownValues = [...values.values()].find(({ ownValues }) => ownValues)?.ownValues ?? null;
    this.checksums.followed = secrets.map(({ manifest }) => manifest);
    for (const { key, manifest: secret } of secrets)
      if (values.get(key)!.fault === null && lacksValues(values.get(key)!))
        for (const { manifest } of wanted) if (uses(manifest, secret)) this.#appliedVersions.delete(manifest);
  }

  /** Whether the list uses the site's own values, and they have changed since the last round. */
  async hasNewOwnValues(): Promise<boolean> {
    const known = this.#ownValues;
    return known !== null && !isDeepStrictEqual(known, await readOwnValues(this.#context.client));
  }

  /** Returns `WantedObject.appliedVersion`. */
  versionOf(manifest: ApiObject, values: ObjectValues | undefined): string | null {
    return values && lacksValues(values) ? null : (this.#appliedVersions.get(manifest) ?? null);
  }

  async apply(apply: Apply, inventory: ApiObject | null, values?: ObjectValues): Promise<readonly Refusal[]> {
    const { key, manifest, body, live, force } = apply;
    try {
      const complete = await this.#withSiteFields(apply, values);
      if (complete === null) return [{ what: key, reason: overtaken }];
      const applied = await this.#send(complete);
      await this.#tellIfRestored(complete, applied);
      this.#appliedVersions.set(manifest, applied.metadata.resourceVersion ?? '');
      this.#reported.delete(key);
      return [];
    } catch (error) {
      const isContested = !force && error instanceof ApiError && error.reason === 'Conflict';
      const reason = (isContested ? contested : '') + reasonOf(error);
      if (this.#reported.get(key) !== reason) {
        this.#reported.set(key, reason);
        this.#context.log.warn({ object: key }, `an object of the manifests is not applied: ${reason}`);
        const message = `${key} is not applied: ${reason}`;
        await this.#record(live ?? inventory ?? body, { type: 'Warning', reason: 'NotApplied', message });
      }
      return [{ what: key, reason }];
    }
  }

  /**
   * Adds the generated and kept values. The apply then fails rather than overwrite a newer one. Returns null
   * if the generated values are outdated already.
   */
  async #withSiteFields(apply: Apply, values: ObjectValues | undefined): Promise<Apply | null> {
    if (values?.fault) throw new Error(values.fault);
    const keyed = await this.checksums.of(apply.body, apply.live);
    const filled = withoutQueries(values ? withValues(keyed, values) : keyed);
    const adopts = values !== undefined && isSecret(filled);
    if (apply.job || !(adopts || keptFieldsOf(filled).length > 0)) return { ...apply, body: filled };
    const live = await this.#context.client.find(apply.place);
    if (live === null) return { ...apply, body: filled };
    if (adopts && !isDeepStrictEqual(live.data, values.observed?.data)) return null;
    const body = withField(
      // The type of an adopted Secret cannot change.
      keepingFields(adopts && filled.type ? { ...filled, type: live.type } : filled, live),
      ['metadata', 'resourceVersion'],
      live.metadata.resourceVersion,
    );
    return { ...apply, body, live: apply.live && live };
  }

  async #send({ place, body, live, force, job }: Apply): Promise<ApiObject> {
    const { client, inventory } = this.#context;
    const patch = (object: ApiObject) => client.patch(place, { kind: 'apply', body: object, force });
    const again = withField(body, ['metadata', 'resourceVersion'], undefined);
    if (job?.action === 'replace') await this.#removeJob(place, live);
    const interim = beforeRecreate(body, live, inventory);
    if (interim !== null) await patch(interim);
    const applied = await patch(interim ? again : body).catch(async (error: unknown) => {
      // If a Job has no run, only the API can tell that its manifest has changed.
      if (job?.action !== 'apply' || live === null || !messageOf(error).includes('field is immutable'))
        throw error;
      await this.#removeJob(place, live);
      return patch(body);
    });
    // If somebody else has created the object since it was observed, remove the label: the object is theirs.
    return live === null && hasOtherManagers(applied, inventory) ? patch(withoutLabel(again)) : applied;
  }

  async #tellIfRestored({ key, manifest, live, job }: Apply, applied: ApiObject): Promise<void> {
    const before = this.#appliedVersions.get(manifest);
    if (before === undefined || before === live?.metadata.resourceVersion || job || runOf(applied) !== '')
      return;
    if (live !== null && isDeepStrictEqual(contentOf(live), contentOf(applied))) return;
    const message = live
      ? `${key} was changed, and has the values of its manifest again. To keep a field, name it in the manifest’s annotation ${keepAnnotation}.`
      : `${key} was deleted, and is created again. To delete it, remove it from the manifests.`;
    await this.#record(applied, { type: 'Warning', reason: 'Restored', message });
  }

  /**
   * Rejects while the Job still exists. A running Job stays until its pods are gone, so runs never overlap.
   */
  async #removeJob(place: Apply['place'], live: ApiObject | null): Promise<void> {
    const { client } = this.#context;
    await client.remove(place, {
      uid: live?.metadata.uid ?? '',
      propagation: isFinished(live) ? 'Background' : 'Foreground',
    });
    if ((await client.find(place)) !== null) throw new Error('The old object is still being deleted.');
  }
}

function contentOf({ metadata, status: _, ...rest }: ApiObject): object {
  return { ...rest, labels: metadata.labels, annotations: metadata.annotations };
}

function hasOtherManagers({ metadata }: ApiObject, own: string): boolean {
  return (metadata.managedFields ?? []).some(({ manager }) => manager !== own);
}

function withoutLabel(body: ApiObject): ApiObject {
  return withField(body, ['metadata', 'labels', partOfLabel], undefined);
}

export function reasonOf(error: unknown): string {
  const line = messageOf(error).replace(/\s+/g, ' ');
  return line.length > maxReasonLength ? `${line.slice(0, maxReasonLength)}…` : line;
}
