/**
 * Finds the keys for stored data that a release adds: a first key, or the second place of a rotation. Added
 * logins do not count, because the earlier server would refuse them. Pure.
 */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { listAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { podSpecOf, templatePathOf } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { isSecret, withField, withoutStringData } from '../objects/edit-object.ts';
import { titleOf } from '../objects/references.ts';
import { subjectOf } from '../objects/workloads.ts';
import { changedKeys, dataKeyWord } from './changed-keys.ts';
import { type PlacedValue, textOf, valuesIn } from './manifest-values.ts';

export type AddedKey = PlacedValue & { readonly user: string };

export function addedKeys(before: readonly ApiObject[], after: readonly ApiObject[]): readonly AddedKey[] {
  const [earlier, users] = [valuesIn(before), new Set(before.map(subjectOf))];
  const replaced = new Set(changedKeys(before, after).map(({ old }) => textOf(old)));
  return [...valuesIn(after)].flatMap(([place, one]) => {
    const { name, user, value } = one;
    if (user === null || !users.has(user) || earlier.has(place) || value.stored === '') return [];
    return dataKeyWord.test(name) || replaced.has(textOf(value)) ? { ...one, user } : [];
  });
}

/** Returns the objects that must change or stay, so that the earlier programs get these keys too. */
export function withAddedKeys(
  earlier: readonly ApiObject[],
  keys: readonly AddedKey[],
): readonly ApiObject[] {
  const changed = new Map<string, ApiObject>();
  const byTitle = new Map(earlier.map((one) => [titleOf(one), one]));
  const bySubject = new Map(earlier.map((one) => [subjectOf(one), one]));
  const edit = (first: ApiObject, change: (object: ApiObject) => ApiObject) =>
    changed.set(titleOf(first), change(changed.get(titleOf(first)) ?? first));
  for (const key of keys) {
    const { object, path, stored } = key.value;
    if (path[0] === 'data')
      edit(byTitle.get(titleOf(object)) ?? object, (one) => withField(withoutStringData(one), path, stored));
    edit(bySubject.get(key.user)!, (workload) => withVariable(workload, key));
  }
  return [...changed.values()];
}

function withVariable(workload: ApiObject, { name, place, value }: AddedKey): ApiObject {
  const { object, path, stored } = value;
  const source = { name: object.metadata.name, key: path[1] };
  const variable =
    path[0] === 'data'
      ? { name, valueFrom: { [isSecret(object) ? 'secretKeyRef' : 'configMapKeyRef']: source } }
      : { name, value: stored };
  for (const field of ['initContainers', 'containers'])
    for (const [index, container] of listAt(podSpecOf(workload), field).entries()) {
      if (stringAt(container, 'name') !== place) continue;
      const others = listAt(container, 'env').filter((one) => stringAt(one, 'name') !== name);
      const at = [...templatePathOf(workload), 'spec', field, String(index), 'env'];
      return withField(workload, at, [...others, variable]);
    }
  return workload;
}
