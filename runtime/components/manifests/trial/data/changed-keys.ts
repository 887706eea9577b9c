/**
 * Finds the keys and passwords that a release changes, wherever the manifests have them. Data may be
 * unreadable without the new key, and the old password may be known to the wrong people. Pure.
 */
import type { ApiObject } from '../../../../kubernetes/api/objects/object-bytes.ts';
import { listAt, objectAt, stringAt, textEntriesAt } from '../../../../kubernetes/api/objects/read-path.ts';
import { podSpecOf, templatePathOf } from '../../../../kubernetes/controllers/writers/claim-use.ts';
import { isSecret, type Path, withField, withoutStringData } from '../../edit-object.ts';
import { titleOf } from '../../parse/references.ts';
import { subjectOf } from '../workloads.ts';

/** A text in a manifest. */
interface Value {
  readonly object: ApiObject;
  readonly path: Path;
  /** As the object stores it. */
  readonly stored: string;
}

export interface ChangedKey {
  /** The name of its variable or file. */
  readonly name: string;
  readonly old: Value;
  readonly text: string;
  /** The subjects of the workloads that get the new value. Empty if the manifests do not show its users. */
  readonly users: readonly string[];
}

const keyWord =
  /(keys?|key.?base|secrets?|pass(word|wd|phrase)?|pwd|token|salt|pepper|credentials?|(\b|_)(auth|pin))$/i;
const labelWord = /(sha|commit|version|revision|release|digest|hash|id)$/i;
/** The site needs a Secret of these types to work, and no data depends on it. */
const plumbingType = /^kubernetes\.io\/(tls|docker)/;

export function changedKeys(
  before: readonly ApiObject[],
  after: readonly ApiObject[],
): readonly ChangedKey[] {
  const [earlier, later] = [valuesIn(before), valuesIn(after)];
  const changes = [...later].flatMap(([place, { name, user, value }]) => {
    const old = earlier.get(place)?.value;
    return old && isKeyChange(name, old, value) ? { name, old, text: textOf(value), user } : [];
  });
  const byOld = Map.groupBy(changes, ({ old }) => [titleOf(old.object), ...old.path].join(' '));
  return [...byOld.values()].flatMap((all) => {
    const { name, old, text } = all[0]!;
    const users = [...new Set(all.flatMap(({ user }) => user ?? []))];
    const isPlumbing = users.length === 0 && plumbingType.test(stringAt(old.object, 'type'));
    return isPlumbing ? [] : { name, old, text, users };
  });
}

/** Returns the earlier objects that have these keys, with the new values. */
export function withNewKeys(keys: readonly ChangedKey[]): readonly ApiObject[] {
  return [...Map.groupBy(keys, ({ old }) => old.object)].map(([object, own]) =>
    own.reduce(
      (all, { old, text }) =>
        withField(all, old.path, Buffer.from(text, 'latin1').toString(isSecret(all) ? 'base64' : 'utf8')),
      object,
    ),
  );
}

/** Has one character for each byte, because a key need not be text. */
function textOf({ object, stored }: Value): string {
  return Buffer.from(stored, isSecret(object) ? 'base64' : 'utf8').toString('latin1');
}

/** A mistyped address or switch is no key, even in a Secret. In a file, only the changed lines count. */
function isKeyChange(name: string, old: Value, next: Value): boolean {
  const [before, after] = [old, next].map((one) => new Set(textOf(one).split('\n'))) as [
    Set<string>,
    Set<string>,
  ];
  const [lost, gained] = [
    [...before].filter((one) => !after.has(one)),
    [...after].filter((one) => !before.has(one)),
  ];
  if (lost.length === 0) return false;
  if (keyWord.test(name)) return true;
  const loginsIn = (lines: string[]) =>
    lines.flatMap((line) => /:\/\/[^/@\s]*:([^/@\s]+)@/.exec(line)?.[1] ?? []);
  if (loginsIn(lost).some((one) => !loginsIn(gained).includes(one))) return true;
  const mayBeRandom = isSecret(old.object) && !labelWord.test(name);
  return lost.some(
    (line) =>
      keyWord.test(/^[\s"']*([\w.-]{1,100})["']?\s*[:=]/.exec(line)?.[1] ?? '') ||
      (mayBeRandom &&
        (/[^\t\r -~\x80-\xff]/.test(line) || /^(?=.*\d)(?=.*[a-z])[\w+=-][\w+/=-]{19,}$/i.test(line))),
  );
}

/** Returns each value by the place where a program meets it, so that a renamed Secret is still compared. */
function valuesIn(manifests: readonly ApiObject[]) {
  const objects = manifests.map(withoutStringData);
  const byTitle = new Map(objects.map((one) => [titleOf(one), one]));
  const found = new Map<string, { name: string; user: string | null; value: Value }>();
  const entriesOf = (object: ApiObject | undefined): readonly (readonly [string, Value])[] =>
    textEntriesAt(object, 'data').map(([key, stored]) => [
      key,
      { object: object!, path: ['data', key], stored },
    ]);
  for (const object of objects) {
    if (isSecret(object))
      for (const [name, value] of entriesOf(object))
        found.set(`${titleOf(object)} ${name}`, { name, user: null, value });
    const user = subjectOf(object);
    const spec = podSpecOf(object);
    const add = (place: string, name: string, value: Value) =>
      found.set(`${user} ${place} ${name}`, { name, user, value });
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
