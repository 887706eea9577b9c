/** Finds objects by owner, labels or selector, without reading the other objects of their namespace. */
import type { ApiObject, Typed } from '../../api/objects/object-bytes.ts';
import { keyOf } from '../object-ref.ts';
import type { Indexer, Lister } from './object-index.ts';
import { controllerOf, ownersFor } from './ownership.ts';

type Labels = Readonly<Record<string, string>>;

const byController: Indexer = (object) => [controllerOf(object)?.uid ?? ''];
const byLabel: Indexer = ({ metadata }) =>
  Object.entries(metadata.labels ?? {}).map((pair) => pair.join('='));

/** @param owner without a UID, it stands for the objects that have no controller */
export function controlledBy<Type>(
  lister: Lister<Type>,
  {
    namespace = '',
    uid = '',
  }: { readonly namespace?: string | undefined; readonly uid?: string | undefined },
): readonly Typed<Type>[] {
  return [...(lister.index(byController, namespace).get(uid)?.values() ?? [])];
}

/** The owner's objects, and those without a controller, which it may adopt. */
export function claimableBy<Type>(lister: Lister<Type>, { metadata }: ApiObject): readonly Typed<Type>[] {
  return [...controlledBy(lister, metadata), ...controlledBy(lister, { namespace: metadata.namespace })];
}

/** Returns the `keysOf` for owned objects: the key of the controller, or of the owners that may adopt it. */
export function ownerKeys(kind: string, owners: Lister): (object: ApiObject) => readonly string[] {
  return (object) => {
    if (controllerOf(object) !== null) return controllerKeys(kind, object);
    return ownersFor(object, owners.inNamespace(object.metadata.namespace ?? '')).map(keyOf);
  };
}

/** Returns the key of the object's controller, if it has this kind. */
export function controllerKeys(kind: string, object: ApiObject): readonly string[] {
  const { namespace = '' } = object.metadata;
  const owner = controllerOf(object);
  return owner?.kind === kind ? [keyOf({ metadata: { namespace, name: owner.name } })] : [];
}

/** Reads only the objects that have the rarest of the labels. */
export function withLabels<Type>(
  lister: Lister<Type>,
  namespace: string,
  labels: Labels,
): readonly Typed<Type>[] {
  const pairs = Object.entries(labels);
  if (pairs.length === 0) return lister.inNamespace(namespace);
  const index = lister.index(byLabel, namespace);
  const rarest = pairs
    .map((pair) => index.get(pair.join('=')))
    .reduce((one, other) => ((one?.size ?? 0) <= (other?.size ?? 0) ? one : other));
  return [...(rarest?.values() ?? [])].filter(({ metadata }) =>
    pairs.every(([name, value]) => metadata.labels?.[name] === value),
  );
}

/**
 * Returns a function that finds the objects whose demanded labels a pod has. Selectors use few different sets
 * of label names, and each set needs one lookup.
 */
export function selectorLookup<Type>(
  demandsOf: (object: Typed<Type>) => Labels | undefined,
): (lister: Lister<Type>, pod: ApiObject) => readonly Typed<Type>[] {
  const namesOf = (object: Typed<Type>) =>
    Object.keys(demandsOf(object) ?? {})
      .sort()
      .join();
  const termOf = (names: string, labels: Labels | undefined) =>
    JSON.stringify([names, names.split(',').map((name) => labels?.[name])]);
  const byNames = (object: Typed<Type>) => [namesOf(object)];
  const byValues = (object: Typed<Type>) => [termOf(namesOf(object), demandsOf(object))];
  return (lister, { metadata: { namespace = '', labels } }) =>
    [...lister.index(byNames, namespace).keys()].flatMap((names) => [
      ...(lister.index(byValues, namespace).get(termOf(names, labels))?.values() ?? []),
    ]);
}
