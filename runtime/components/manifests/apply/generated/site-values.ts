/**
 * Provides the generated values for one round. Each Secret has a spare copy in kube-system, which is written
 * before any object gets a new value, and never deleted. So values outlast a power cut between two objects,
 * a deleted Secret, and a version that lacks it.
 */

import { createHash } from 'node:crypto';
import { messageOf } from '../../../../base/message-of.ts';
import { isListManager } from '../../../../kubernetes/api/list-managers.ts';
import type { ApiObject, Typed } from '../../../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../../../kubernetes/api/objects/read-path.ts';
import type { Secret } from '../../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../../../kubernetes/client/api-client.ts';
import { type ObjectRef, resources } from '../../../../kubernetes/client/object-ref.ts';
import type { SignLasting } from '../../../certificates/lasting-certificate.ts';
import { annotationOf } from '../../objects/annotations.ts';
import {
  type AnyObject,
  isSecret,
  type Path,
  withAnnotation,
  withField,
  withoutStringData,
} from '../../objects/edit-object.ts';
import { managersOf } from '../../plan/kept-fields.ts';
import type { WantedObject } from '../../plan/plan-manifests.ts';
import { namespace } from '../inventory.ts';
import { ValueChooser } from './choose-values.ts';
import {
  type Declaration,
  generateAnnotation,
  hasGeneratedValues,
  ownValuesOf,
  readDeclarations,
} from './declarations.ts';
import { explainMissingValue, readOwnValues } from './own-values.ts';
import { decode, fromUnicode, toUnicode } from './text.ts';

/** In the cluster, this annotation lists an object's generated fields. The rules can contain secret text. */
const generatedAnnotation = 'trivet/generated';
const spareLabel = 'trivet/spare-copy';

export interface ObjectValues {
  readonly fields: readonly { readonly name: string; readonly path: Path; readonly value: string }[];
  /** The object from which values were adopted. */
  readonly observed: ApiObject | null;
  /** A sentence on why the object cannot be applied. */
  readonly fault: string | null;
  /** The site's own values as they were read; null if the object uses none. */
  readonly ownValues: ReadonlyMap<string, string> | null;
}

/** By the key of each object with generated values. */
export type SiteValues = ReadonlyMap<string, ObjectValues>;

interface ValueOptions {
  readonly client: ApiClient;
  readonly sign: SignLasting;
  /** Whether the list is back after an undo. A fixed value of the undone release is then not adopted. */
  readonly isRestored: boolean;
}

export async function provideValues(
  all: readonly WantedObject[],
  { client, sign, isRestored }: ValueOptions,
): Promise<SiteValues> {
  const wanted = all.filter(({ manifest }) => hasGeneratedValues(manifest));
  const declarations = readDeclarations(wanted.map(({ manifest }) => manifest));
  const lives = new Map<AnyObject, ApiObject | null>(wanted.map(({ manifest, live }) => [manifest, live]));
  const spares = new Map<string, Typed<Secret> | null>();
  for (const { owner } of declarations.byId.values())
    if (!spares.has(owner)) spares.set(owner, await client.find(spareRef(owner)));
  const spare = ({ owner, name }: Declaration) => decode(spares.get(owner)?.data?.[name] ?? '') || null;
  const live = (one: Declaration): string | null => {
    const object = lives.get(one.object);
    const isUndone = isRestored && isFixed(object, one) && (one.text !== null || spare(one) !== null);
    return isUndone
      ? null
      : (isSecret(one.object) ? decode : fromUnicode)(stringAt(object, ...one.path)) || null;
  };
  const users = new Set(
    declarations.all.filter((one) => ownValuesOf(one).length > 0).map(({ object }) => object),
  );
  const ownValues = users.size > 0 ? await readOwnValues(client) : new Map<string, string>();
  const chooser = new ValueChooser(declarations, {
    ownValues,
    live,
    spare,
    sign,
    spares: () =>
      [...spares.values()].flatMap((copy) => Object.values(copy?.data ?? {}).map((text) => decode(text))),
    isGenerated: (one) => isGenerated(lives.get(one.object), one),
  });
  const visible = Map.groupBy(
    declarations.all.filter(({ rule }) => !rule.hidden),
    ({ object }) => object,
  );
  const values = new Map<string, ObjectValues>();
  for (const { key, manifest, live: observed } of wanted) {
    const fields = await fieldsOf(visible.get(manifest) ?? [], chooser).catch(messageOf);
    const why = declarations.faults.get(manifest) ?? (typeof fields === 'string' ? fields : null);
    const fault = why && `Its values cannot be generated: ${why}.`;
    values.set(key, {
      fields: typeof fields === 'string' ? [] : fields,
      observed,
      fault,
      ownValues: users.has(manifest) ? ownValues : null,
    });
  }
  const changed = [...chooser.chosen].filter(
    ([one, value]) => (one.text === null || chooser.adopted.has(one)) && value !== spare(one),
  );
  // A signed certificate comes last, because it would be useless if a power cut took its CA or its key.
  const rankOf = ({ rule }: Declaration): number => ['ca', 'certificate'].indexOf(rule.generate ?? '');
  changed.sort(([a], [b]) => rankOf(a) - rankOf(b));
  for (const entries of Map.groupBy(changed, ([one]) => `${rankOf(one)} ${one.owner}`).values()) {
    const { owner } = entries[0]![0];
    const data = Object.fromEntries(entries.map(([{ name }, value]) => [name, btoa(value)]));
    spares.set(owner, await writeSpare(client, owner, spares.get(owner) ?? null, data));
  }
  return values;
}

/** Returns a sentence about the first own value that the objects use and the site lacks; otherwise null. */
export async function findMissingValue(
  client: ApiClient,
  objects: readonly AnyObject[],
): Promise<string | null> {
  const names = readDeclarations(objects).all.flatMap(ownValuesOf);
  const ownValues = names.length > 0 ? await readOwnValues(client) : new Map();
  const missing = names.find((name) => !ownValues.has(name));
  return missing === undefined ? null : `A value is missing, because ${explainMissingValue(missing)}.`;
}

/** Whether a list has written the field without generating it. */
function isFixed(live: ApiObject | null | undefined, one: Declaration): boolean {
  return !isGenerated(live, one) && managersOf(live, one.path).some(isListManager);
}

function isGenerated(live: ApiObject | null | undefined, { name }: Declaration): boolean {
  return generatedFieldsOf(live).includes(name);
}

/** The keys or pointers that rules have filled in an object of the cluster. */
export function generatedFieldsOf(live: ApiObject | null | undefined): readonly string[] {
  return annotationOf(live, generatedAnnotation).split(',').filter(Boolean);
}

async function fieldsOf(declarations: readonly Declaration[], chooser: ValueChooser) {
  const fields: ObjectValues['fields'][number][] = [];
  for (const one of declarations) {
    const value = await chooser.choose(one);
    fields.push({
      name: one.name,
      path: one.path,
      value: isSecret(one.object) ? btoa(value) : toUnicode(value),
    });
  }
  return fields;
}

function spareRef(owner: string): ObjectRef<Secret> {
  const hash = createHash('sha256').update(owner).digest('hex').slice(0, 32);
  return { ...resources.secrets, namespace, name: `trivet-generated-${hash}` };
}

/** Rejects if another leader has written the copy meanwhile. */
function writeSpare(
  client: ApiClient,
  owner: string,
  before: Typed<Secret> | null,
  data: Readonly<Record<string, string>>,
): Promise<Typed<Secret>> {
  const ref = spareRef(owner);
  if (before !== null) return client.update(ref, { ...before, data: { ...before.data, ...data } });
  const metadata = {
    name: ref.name,
    namespace,
    labels: { [spareLabel]: 'true' },
    annotations: { [spareLabel]: owner },
  };
  return client.create(ref, { apiVersion: 'v1', kind: 'Secret', metadata, data });
}

export function withValues(body: ApiObject, { fields }: ObjectValues): ApiObject {
  const filled = fields.reduce(
    (object, { path, value }) => withField(object, path, value),
    withoutStringData(body),
  );
  const names = fields.map(({ name }) => name).join(',');
  return withAnnotation(withAnnotation(filled, generateAnnotation, undefined), generatedAnnotation, names);
}

/** Whether the object must be applied, although nobody has changed it: a value that it uses has changed. */
export function lacksValues({ fields, observed, fault }: ObjectValues): boolean {
  return fault !== null || fields.some(({ path, value }) => stringAt(observed, ...path) !== value);
}
