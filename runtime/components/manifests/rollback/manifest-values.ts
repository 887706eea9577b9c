/** Lists the variables and files that manifests give to their programs. Pure. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { listAt, objectAt, stringAt, textEntriesAt } from '../../../kubernetes/api/objects/read-path.ts';
import { podSpecOf, templatePathOf } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { isSecret, type Path, withoutStringData } from '../objects/edit-object.ts';
import { titleOf } from '../objects/references.ts';
import { subjectOf } from '../objects/workloads.ts';

/** A text in a manifest. */
export interface Value {
  readonly object: ApiObject;
  readonly path: Path;
  /** As the object stores it. */
  readonly stored: string;
}

export interface PlacedValue {
  /** The name of its variable or file. */
  readonly name: string;
  /** The subject of the workload; null for the entry of a Secret as such. */
  readonly user: string | null;
  /** The name of the container that has the variable, or `volume NAME`. */
  readonly place: string;
  readonly value: Value;
}

/** Has one character for each byte, because a key need not be text. */
export function textOf({ object, stored }: Value): string {
  return Buffer.from(stored, isSecret(object) ? 'base64' : 'utf8').toString('latin1');
}

/** Returns each value by the place where a program meets it, so that a renamed Secret is still compared. */
export function valuesIn(manifests: readonly ApiObject[]) {
  const objects = manifests.map(withoutStringData);
  const byTitle = new Map(objects.map((one) => [titleOf(one), one]));
  const found = new Map<string, PlacedValue>();
  const entriesOf = (object: ApiObject | undefined): readonly (readonly [string, Value])[] =>
    textEntriesAt(object, 'data').map(([key, stored]) => [
      key,
      { object: object!, path: ['data', key], stored },
    ]);
  for (const object of objects) {
    if (isSecret(object))
      for (const [name, value] of entriesOf(object))
        found.set(`${titleOf(object)} ${name}`, { name, user: null, place: '', value });
    const user = subjectOf(object);
    const spec = podSpecOf(object);
    const add = (place: string, name: string, value: Value) =>
      found.set(`${user} ${place} ${name}`, { name, user, place, value });
    const source = (kind: string, name: string) =>
      entriesOf(byTitle.get(titleOf({ kind, metadata: { ...object.metadata, name } })));
    for (const volume of listAt(spec, 'volumes'))
      for (const part of [volume, ...listAt(volume, 'projected', 'sources')]) {
        const secret = stringAt(part, 'secret', 'secretName') || stringAt(part, 'secret', 'name');
        const files = [
          ...source('Secret', secret),
          ...source('ConfigMap', stringAt(part, 'configMap', 'name')),
        ];
        for (const [name, value] of files) add(`volume ${stringAt(volume, 'name')}`, name, value);
      }
    for (const field of ['initContainers', 'containers'])
      for (const [index, container] of listAt(spec, field).entries()) {
        const place = stringAt(container, 'name');
        for (const from of listAt(container, 'envFrom'))
          for (const [kind, ref] of [
            ['Secret', 'secretRef'],
            ['ConfigMap', 'configMapRef'],
          ] as const)
            for (const [name, value] of source(kind, stringAt(from, ref, 'name')))
              add(place, stringAt(from, 'prefix') + name, value);
        for (const [position, variable] of listAt(container, 'env').entries()) {
          const [name, stored] = [stringAt(variable, 'name'), stringAt(variable, 'value')];
          const path = [
            ...templatePathOf(object),
            'spec',
            field,
            String(index),
            'env',
            String(position),
            'value',
          ];
          if (stored !== '') add(place, name, { object, path, stored });
          for (const [kind, ref] of [
            ['Secret', 'secretKeyRef'],
            ['ConfigMap', 'configMapKeyRef'],
          ] as const) {
            const { key, name: from } = objectAt(variable, 'valueFrom', ref);
            const value = source(kind, String(from)).find(([one]) => one === key)?.[1];
            if (value) add(place, name, value);
          }
        }
      }
  }
  return found;
}
