/** Asks the API's code whether an object can change, and explains its refusals. */

import { imageInventory } from '../../../../runtime/components/manifests/apply/inventory.ts';
import { beforeRecreate } from '../../../../runtime/components/manifests/plan/fit-manifest.ts';
import type { ApiObject } from '../../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { differences } from '../differences.ts';
import type { DryApi, Refusal } from '../dry-api.ts';

export interface Change {
  /** The manifest of the earlier version. */
  readonly earlier: ApiObject;
  readonly live: ApiObject;
  readonly body: ApiObject;
}

const usualAdvice = 'Keep the earlier value, or give the object a new name.';
const adviceByKind: Readonly<Record<string, string>> = {
  StatefulSet:
    'Keep the earlier value: under a new name, it would get empty PVCs. To grow its PVCs, see docs/volumes.md.',
  PersistentVolumeClaim:
    'Keep the earlier value: a PVC with a new name would be empty. See docs/volumes.md#move-a-volume.',
  CustomResourceDefinition:
    'Keep the earlier value. An old version can stay in the list with "served: false".',
};

export async function findRefusedChanges(api: DryApi, change: Change): Promise<readonly Refusal[]> {
  const { live, body } = change;
  // Only the cluster can convert between versions, because a webhook may do it.
  if (live.apiVersion !== body.apiVersion) return [];
  const refusals = await refusalsOf(api, body, live);
  // The check of new objects reports an object that is invalid in itself.
  if (refusals.length === 0 || (await api.apply(body, null)).object === null) return [];
  const advice = adviceByKind[body.kind] ?? usualAdvice;
  const explained: Refusal[] = [];
  for (const { field, message } of refusals) {
    const fields = field === 'spec' ? await findCauses(api, change) : [];
    const reason = message.replace(/\n.*/s, '').replace(/^Invalid value: [^"].*[}\]]: /, '');
    explained.push(
      ...(fields.length === 0
        ? [{ field, message: `${reason}. ${advice}` }]
        : fields.map((one) => ({ field: one, message: `field is immutable. ${advice}` }))),
    );
  }
  return explained;
}

async function refusalsOf(api: DryApi, body: ApiObject, live: ApiObject): Promise<readonly Refusal[]> {
  const interim = beforeRecreate(body, live, imageInventory);
  const prepared = interim && (await api.apply(interim, live)).object;
  return (await api.apply(body, prepared ?? live)).refusals;
}

/** The API refuses the `spec` of some kinds as a whole. This tries each changed field of it alone. */
async function findCauses(api: DryApi, { earlier, live, body }: Change): Promise<readonly string[]> {
  const [before, after] = [objectAt(earlier, 'spec'), objectAt(body, 'spec')];
  const fields: string[] = [];
  for (const [name, changed] of Map.groupBy(differences(before, after), ({ path }) => path[0] ?? '')) {
    const { [name]: _, ...others } = before;
    const spec = name in after ? { ...others, [name]: after[name] } : others;
    if ((await refusalsOf(api, { ...body, spec }, live)).some(({ field }) => field === 'spec'))
      fields.push(
        ...changed.map(
          ({ path }) => `spec${path.map((step) => (/^\d+$/.test(step) ? `[${step}]` : `.${step}`)).join('')}`,
        ),
      );
  }
  return fields;
}
