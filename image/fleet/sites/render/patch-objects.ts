/**
 * Lays the objects of a site's folders over each other. An object replaces an earlier one, or patches it.
 * Pure.
 */
import {
  withField,
  withoutStringData,
} from '../../../../runtime/components/manifests/objects/edit-object.ts';
import { inAllForms } from '../../../../runtime/components/manifests/objects/forms.ts';
import { titleOf } from '../../../../runtime/components/manifests/objects/references.ts';
import { sortKey } from '../../../../runtime/components/manifests/read/parse/list-manifests.ts';
import type {
  Manifest,
  ParsedManifest,
} from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../../base/build-error.ts';
import { choiceOf } from './annotations.ts';

/** @throws BuildError */
export function layerObjects(
  all: readonly ParsedManifest[],
  merge: (object: Manifest, patch: Manifest) => Manifest,
): readonly ParsedManifest[] {
  const result = new Map<string, ParsedManifest>();
  for (const one of all) {
    const [key, action] = [sortKey(one.object), choiceOf(one, 'trivet/patch')];
    const target = result.get(key);
    if (action === undefined) result.set(key, one);
    else if (target === undefined)
      throw new BuildError(
        'recipe',
        `${one.placeOf()}: there is no ${titleOf(one.object)} to patch in this folder or an earlier one: correct the name and the namespace.`,
      );
    else if (action === 'delete') result.delete(key);
    else {
      const patch = asPatchOfData(withoutAnnotation(one.object, 'trivet/patch'));
      result.set(key, {
        object: inAllForms(target.object, (form) =>
          explaining(one, () => merge(withoutStringData(form), patch)),
        ),
        placeOf: (field) => `${target.placeOf(field)}, patched by ${one.placeOf(field)}`,
      });
    }
  }
  return [...result.values()];
}

/** The target's `stringData` becomes `data`, so a `null` must delete the key there. */
function asPatchOfData(patch: Manifest): Manifest {
  const deleted = Object.entries(objectAt(patch, 'stringData')).filter(([, value]) => value === null);
  return withoutStringData(
    (patch.kind === 'Secret' ? deleted : []).reduce(
      (all, [key]) => withField(withField(all, ['stringData', key], undefined), ['data', key], null),
      patch,
    ),
  );
}

/** The API's own message would quote values. */
function explaining({ placeOf }: ParsedManifest, merge: () => Manifest): Manifest {
  try {
    return merge();
  } catch (error) {
    if ((error as Error).name !== 'PatchError') throw error;
    const key = /merge key: (\w+)$/.exec((error as Error).message)?.[1];
    const advice = key
      ? `give each item of its list a "${key}"`
      : 'check its lists, and the fields that begin with $';
    throw new BuildError('recipe', `${placeOf()}: the patch does not fit the object: ${advice}.`);
  }
}

export function withoutAnnotation(object: Manifest, name: string): Manifest {
  const isLast = Object.keys(objectAt(object, 'metadata', 'annotations')).every((one) => one === name);
  return withField(object, ['metadata', 'annotations', ...(isLast ? [] : [name])], undefined);
}
