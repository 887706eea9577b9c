/** Warns a user who changes or deletes what the cluster's manifests will restore. Never refuses a request. */

import { explainOwner, isListManager } from '../../api/list-managers.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isSet, listAt, objectAt, stringAt } from '../../api/objects/read-path.ts';
import { type Asked, isOf, type Plugin } from './plugin.ts';
import type { Reads } from './reads.ts';

type Path = readonly string[];

export function warnOfOwnedObjects(reads: Reads): Plugin {
  return {
    validate: async (asked) => {
      const { operation, subresource, user, warn } = asked;
      // Controllers read no warnings, and a Job is not run again.
      if (user.name.startsWith('system:') || isOf(asked, 'jobs.batch')) return;
      if ((operation !== 'UPDATE' && operation !== 'DELETE') || !['', 'scale'].includes(subresource)) return;
      const old = subresource === 'scale' ? await scaledObject(asked, reads) : asked.old;
      const entry = entriesOf(old).find((one) => isListManager(stringAt(one, 'manager')));
      if (old === null || entry === undefined) return;
      const manager = stringAt(entry, 'manager');
      if (operation === 'DELETE' || takenFields(asked, entry).some((path) => isRestored(old, path)))
        warn(explainOwner(manager));
    },
  };
}

/** Returns null if the number of replicas stays. */
async function scaledObject(asked: Asked, reads: Reads): Promise<ApiObject | null> {
  const { namespace, name, old, object } = asked;
  if (objectAt(old, 'spec').replicas === objectAt(object, 'spec').replicas) return null;
  if (isOf(asked, 'deployments.apps/scale')) return await reads.get('deployments', namespace, name);
  return isOf(asked, 'statefulsets.apps/scale') ? await reads.get('statefulSets', namespace, name) : null;
}

function entriesOf(object: ApiObject | null): readonly unknown[] {
  return listAt(object, 'metadata', 'managedFields');
}

/** A manager loses each of its fields that somebody else changes. */
function takenFields({ subresource, object }: Asked, entry: unknown): readonly Path[] {
  if (subresource === 'scale')
    return isSet(entry, 'fieldsV1', 'f:spec', 'f:replicas') ? [['spec', 'replicas']] : [];
  const next = entriesOf(object).find((one) => stringAt(one, 'manager') === stringAt(entry, 'manager'));
  return missingIn(objectAt(entry, 'fieldsV1'), objectAt(next, 'fieldsV1'));
}

/** An item of a list becomes `*`. */
function missingIn(before: object, after: object | undefined, path: Path = []): readonly Path[] {
  const children = Object.entries(before).filter(([key]) => key !== '.');
  if (children.length === 0) return after === undefined ? [path] : [];
  return children.flatMap(([key, inner]) =>
    missingIn(inner, Object(after)[key], [...path, key.startsWith('f:') ? key.slice(2) : '*']),
  );
}

/** The site keeps the fields in `trivet/keep`, and those that the manifest leaves for it to fill in. */
function isRestored(old: ApiObject, path: Path): boolean {
  const isBlank = old.kind === 'Secret' && path[0] === 'data' && stringAt(old, ...path) === '';
  const steps = path.join('.').split('.');
  const covers = (field: string) =>
    field.split('.').every((step, index) => step === '*' || ['*', step].includes(steps[index] ?? ''));
  const kept = stringAt(old, 'metadata', 'annotations', 'trivet/keep').match(/[^\s,]+/g) ?? [];
  return !isBlank && path.at(-1) !== 'caBundle' && !kept.some(covers);
}
