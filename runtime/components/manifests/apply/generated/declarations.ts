/**
 * Reads and writes the annotation `trivet/generate`. In a Secret, it maps keys to rules. In another object,
 * it maps JSON pointers to texts. The builder uses this file too. Pure.
 */

import { parse } from 'yaml';
import * as z from 'zod';
import { generatedText } from '../../../../base/previous-version.ts';
import { ruleSchema, secretKeyPattern, type ValueRule } from '../../../../config/secrets-schema.ts';
import { isSet } from '../../../../kubernetes/api/objects/read-path.ts';
import { annotationOf } from '../../objects/annotations.ts';
import {
  type AnyObject,
  isSecret,
  type Path,
  withAnnotation,
  withField,
  withoutStringData,
} from '../../objects/edit-object.ts';
import { ownValueIn } from './own-values.ts';
import { completeId, filters, parseText, type Text } from './text.ts';

export const generateAnnotation = 'trivet/generate';

export type Rules = Readonly<Record<string, ValueRule>>;

export interface Declaration {
  readonly object: AnyObject;
  /** NAMESPACE/NAME of the object. */
  readonly owner: string;
  /** The key or pointer. */
  readonly name: string;
  readonly id: string;
  readonly path: Path;
  readonly rule: ValueRule;
  readonly text: Text | null;
}

export interface Declarations {
  readonly all: readonly Declaration[];
  /** The values of Secrets. */
  readonly byId: ReadonlyMap<string, Declaration>;
  readonly faults: ReadonlyMap<AnyObject, string>;
}

/**
 * Stands for a value in a list. Its type is wrong, so nothing that ignores the rules, such as kubectl, can
 * apply it as a password.
 */
const placeholder = { generated: generatedText };
/** The API wants JSON in some types of Secret, and PEM in others. */
const standIn = btoa('{"": "-----BEGIN -----END "}');
const limits = { characters: 262_144, rules: 200, references: 200 };
const rulesSchema = z.record(z.string(), ruleSchema);
const keyKinds = ['rsa', 'ecdsa', 'ed25519'];

export function hasGeneratedValues(object: unknown): boolean {
  return isSet(object, 'metadata', 'annotations', generateAnnotation);
}

/** Returns a clause if the annotation is invalid. */
function parseRules(object: AnyObject): Rules | string {
  if (!hasGeneratedValues(object)) return {};
  const text = annotationOf(object, generateAnnotation);
  const invalid = `${generateAnnotation} must be a text of at most 256 KiB with at most ${limits.rules} rules, such as "password: { generate: password }"`;
  if (text.length > limits.characters) return invalid;
  try {
    const { data, error } = rulesSchema.safeParse(parse(text, { logLevel: 'error' }));
    if (data) return Object.keys(data).length > limits.rules ? invalid : data;
    const { path, message } = error.issues[0]!;
    return path.length === 0 ? invalid : `${generateAnnotation}: ${path.join('.')}: ${message}`;
  } catch {
    return invalid;
  }
}

export function readDeclarations(objects: readonly AnyObject[]): Declarations {
  const faults = new Map<AnyObject, string>();
  const all = objects.filter(hasGeneratedValues).flatMap((object) => {
    const rules = parseRules(object);
    if (typeof rules === 'string') faults.set(object, rules);
    const owner = `${object.metadata.namespace || 'default'}/${object.metadata.name}`;
    return Object.entries(typeof rules === 'string' ? {} : rules).map(([name, rule]): Declaration => {
      const text = rule.text === undefined ? null : parseText(rule.text, owner);
      return { object, owner, name, id: `${owner}/${name}`, path: pathOf(object, name), rule, text };
    });
  });
  const byId = new Map(all.filter(({ object }) => isSecret(object)).map((one) => [one.id, one]));
  for (const one of all) {
    const fault = checkPlace(one) ?? checkReferences(one, byId);
    if (fault !== null) faults.set(one.object, `${one.name} ${fault}`);
  }
  return { all, byId, faults };
}

/** Returns a sentence about the first object with invalid rules; null if there is none. */
export function describeInvalidRules(objects: readonly AnyObject[]): string | null {
  const [first] = readDeclarations(objects).faults;
  return first ? `${first[0].kind} ${first[0].metadata.name}: ${first[1]}.` : null;
}

/** Returns the names of the site's own values that the declaration uses. */
export function ownValuesOf({ text }: Declaration): readonly string[] {
  return text?.references.flatMap(({ id }) => ownValueIn(id) ?? []) ?? [];
}

function checkPlace({ object, name, path, rule, text }: Declaration): string | null {
  if (isSecret(object)) return secretKeyPattern.test(name) ? null : 'is not a valid key of a Secret';
  if (text === null || rule.hidden) return 'must have only "text", because only Secrets generate values';
  return name.startsWith('/') && path.length > 1 && isSet(object, ...path.slice(0, -1))
    ? null
    : 'must be a JSON pointer into the object, such as /webhooks/0/clientConfig/caBundle';
}

/** These rules also leave no way to form a cycle. */
function checkReferences({ owner, rule, text }: Declaration, byId: Declarations['byId']): string | null {
  const kindOf = (written: string): string => byId.get(completeId(written, owner))?.rule.generate ?? '';
  if (rule.issuer !== undefined && kindOf(rule.issuer) !== 'ca')
    return `has the issuer ${rule.issuer}, which must be declared with "generate: ca"`;
  if (rule.privateKey !== undefined && !keyKinds.includes(kindOf(rule.privateKey)))
    return `has the private key ${rule.privateKey}, which must be declared as ${keyKinds.join(', ')}`;
  if (text && text.references.length > limits.references) return `uses more than ${limits.references} values`;
  for (const { id, filter } of text?.references ?? []) {
    if (!byId.has(id) && ownValueIn(id) === null)
      return `uses ${id}, which is not generated: declare it, or write $$ for a dollar sign`;
    if (byId.get(id)?.text?.references.length)
      return `uses ${id}, which uses other values: use those instead`;
    if (!filters.has(filter))
      return `has the filter ${filter}: use ${[...filters.keys()].slice(1).join(', ')}`;
    if (filter === 'public' && !keyKinds.includes(kindOf(id)))
      return `needs a private key, but ${id} is none`;
  }
  return null;
}

function pathOf(object: AnyObject, name: string): Path {
  if (isSecret(object)) return ['data', name];
  return name
    .split('/')
    .slice(1)
    .map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'));
}

export function pointerOf(path: Path): string {
  return path.map((step) => `/${step.replaceAll('~', '~0').replaceAll('/', '~1')}`).join('');
}

/** Adds rules, and replaces the values of their fields. An invalid annotation stays, to be reported. */
export function withRules<Value extends AnyObject>(object: Value, added: Rules): Value {
  const own = parseRules(object);
  if (typeof own === 'string') return object;
  const rules = { ...own, ...added };
  return withAnnotation(fillFields(object, rules, placeholder), generateAnnotation, JSON.stringify(rules));
}

/** Returns the object with valid, meaningless values, for checks. */
export function withStandIns<Value extends AnyObject>(object: Value): Value {
  const rules = parseRules(object);
  if (!hasGeneratedValues(object) || typeof rules === 'string') return object;
  return withAnnotation(fillFields(object, rules, standIn), generateAnnotation, undefined);
}

function fillFields<Value extends AnyObject>(object: Value, rules: Rules, value: unknown): Value {
  return Object.entries(rules)
    .filter(([, { hidden }]) => !hidden)
    .reduce((filled, [name]) => withField(filled, pathOf(object, name), value), withoutStringData(object));
}
