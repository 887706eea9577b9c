/**
 * Sets the default class of new volume claims and ingresses that name no class. If several classes are marked
 * as default, the newest one is used. (plugin/pkg/admission/storage/storageclass/setdefault,
 * plugin/pkg/admission/network/defaultingressclass)
 */

import { growsByItself, withPendingClass } from '../../api/objects/class-marks.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isSet, stringAt } from '../../api/objects/read-path.ts';
import { compareAsBytes } from '../../api/schemas/protobuf/json-value.ts';
import { isOf, type Plugin, withSpec } from './plugin.ts';
import type { Reads } from './reads.ts';

const storageMarks = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
];
const ingressMarks = ['ingressclass.kubernetes.io/is-default-class'];

/** @param mayReplicate whether `components/storage/default-class/` chooses in place of the class `local` */
export function defaultStorageClass(reads: Reads, mayReplicate = (): boolean => false): Plugin {
  return {
    mutate: async (asked) => {
      const { object, operation } = asked;
      if (object === null || operation !== 'CREATE' || !isOf(asked, 'persistentvolumeclaims')) return object;
      const classes = await reads.list('storageClasses', '');
      const name = defaultClassFor(object, classes);
      // On a first boot, a claim can be older than the class `local`.
      const isOwn =
        name === null ? !classes.some(({ metadata }) => metadata.name === 'local') : name === 'local';
      if (isOwn && lacksClass(object) && !stringAt(object, 'spec', 'volumeName') && mayReplicate())
        return withPendingClass(object);
      return name === null ? object : withSpec(object, { storageClassName: name });
    },
  };
}

/** Null if the claim names a class, or if no class is the default. */
export function defaultClassFor(claim: ApiObject, classes: readonly ApiObject[]): string | null {
  if (!lacksClass(claim)) return null;
  // Only Trivet's own classes can grow a volume by themselves.
  if (growsByItself(claim))
    return (
      newestMarked(
        classes.filter(({ metadata }) => metadata.name === 'replicated'),
        storageMarks,
      ) ?? 'local'
    );
  // Trivet's own class yields, because it can be the newer one: it is created again after a deletion.
  const others = classes.filter(({ metadata }) => metadata.name !== 'local');
  return newestMarked(others, storageMarks) ?? newestMarked(classes, storageMarks);
}

function lacksClass(claim: ApiObject): boolean {
  const names = annotation(claim, 'volume.beta.kubernetes.io/storage-class');
  // An empty storageClassName counts as set: it means that the claim wants no class.
  return names === undefined && !isSet(claim, 'spec', 'storageClassName');
}

export function defaultIngressClass(reads: Reads): Plugin {
  return {
    mutate: async (asked) => {
      const { object, operation } = asked;
      if (object === null || operation !== 'CREATE' || !isOf(asked, 'ingresses.networking.k8s.io'))
        return object;
      const names = annotation(object, 'kubernetes.io/ingress.class');
      if (names !== undefined || isSet(object, 'spec', 'ingressClassName')) return object;
      const name = newestMarked(await reads.list('ingressClasses', ''), ingressMarks);
      return name === null ? object : withSpec(object, { ingressClassName: name });
    },
  };
}

function newestMarked(classes: readonly ApiObject[], marks: readonly string[]): string | null {
  const marked = classes.filter((one) => marks.some((mark) => annotation(one, mark) === 'true'));
  const made = (one: ApiObject): string => stringAt(one, 'metadata', 'creationTimestamp');
  const nameOf = ({ metadata }: ApiObject): string => metadata.name ?? '';
  const [first] = marked.sort(
    (a, b) => compareAsBytes(made(b), made(a)) || compareAsBytes(nameOf(a), nameOf(b)),
  );
  return first === undefined ? null : nameOf(first);
}

function annotation({ metadata }: ApiObject, name: string): string | undefined {
  return metadata.annotations?.[name];
}
