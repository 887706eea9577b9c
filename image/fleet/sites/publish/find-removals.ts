/** Finds the removals that can stop an application or lose data, and so need consent. Pure. */

import { annotationOf } from '../../../../runtime/components/manifests/objects/annotations.ts';
import {
  referencesOf,
  referencesOfSetting,
  titleOf,
} from '../../../../runtime/components/manifests/objects/references.ts';
import { disownedKeys } from '../../../../runtime/components/manifests/plan/choose-objects.ts';
import {
  holdsData,
  isKept,
  pruneAnnotation,
} from '../../../../runtime/components/manifests/plan/plan-manifests.ts';
import type { Manifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import {
  booleanAt,
  isSet,
  objectAt,
  stringAt,
} from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { type Content, objectsOf } from '../plan-configuration.ts';

const dataFields = ['data', 'stringData', 'binaryData'];

/** Returns a clause for each, such as `Secret till, which Deployment till still names`. */
export function findRemovals(before: Content, after: Content): readonly string[] {
  const addons = Object.keys(before.settings)
    .filter(
      (key) =>
        key.startsWith('addons.') && booleanAt(before.settings, key, 'enabled') && !(key in after.settings),
    )
    .map((key) => `the addon ${key.slice('addons.'.length)}`);
  return before.manifests === after.manifests ? addons : [...addons, ...findObjects(before, after)];
}

function findObjects(before: Content, after: Content): readonly string[] {
  const [old, next] = [indexOf(before), indexOf(after)];
  if (old.objects.size > 0 && next.objects.size === 0)
    return ['all published objects, because no folder has manifests'];
  const released = [...disownedKeys([...next.objects.values()])].map((key) => key.replace(' default/', ' '));
  return [...old.objects].flatMap(([title, object]) => {
    const [successor, uses] = [next.objects.get(title), next.uses.get(title) ?? []];
    if (successor !== undefined)
      return keysOf(object)
        .filter((key) => !hasKey(successor, key))
        .flatMap((key) => {
          const user = uses.find((one) => one.key === key)?.user;
          if (user !== undefined) return `the key ${key} of ${title}, which ${user} still names`;
          // `envFrom`, volumes, addons and the image's workloads read keys that nothing here names.
          return object.kind === 'Secret' && !old.uses.get(title)?.some((one) => one.key === key)
            ? `the key ${key} of ${title}, which its users may need`
            : [];
        });
    if (released.includes(title) || isKept({ ...object })) return [];
    if (losesData(object)) return `${title}, with its data`;
    if (uses.length > 0) return `${title}, which ${uses[0]!.user} still names`;
    // A fleet often has only the Secrets, while the workloads are in the image.
    return object.kind === 'Secret' && !old.uses.has(title)
      ? `${title}, which workloads outside the fleet’s folders may need`
      : [];
  });
}

function indexOf(content: Content) {
  const objects = new Map(objectsOf(content).map((one) => [titleOf(one), one]));
  const uses = [
    ...[...objects].flatMap(([user, object]) => referencesOf(object).map((one) => ({ ...one, user }))),
    ...Object.entries(content.settings).flatMap(([user, value]) =>
      referencesOfSetting(user, value).map((one) => ({ ...one, user })),
    ),
  ];
  return { objects, uses: Map.groupBy(uses, ({ title }) => title) };
}

function keysOf(object: Manifest): readonly string[] {
  return dataFields
    .flatMap((field) => Object.keys(objectAt(object, field)))
    .filter((key) => hasKey(object, key));
}

function hasKey(object: Manifest, key: string): boolean {
  return dataFields.some((field) => isSet(object, field, key));
}

/** Without these marks, a site keeps the data of a removed object. */
function losesData(object: Manifest): boolean {
  return holdsData({ ...object })
    ? annotationOf(object, pruneAnnotation) === 'true'
    : stringAt(object, 'spec', 'persistentVolumeClaimRetentionPolicy', 'whenDeleted') === 'Delete';
}
