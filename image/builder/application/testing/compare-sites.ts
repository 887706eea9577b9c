/**
 * Compares the objects that Helm and a recipe have given to their sites. A second site with Helm shows which
 * fields are random, so the comparison does not depend on the build's own search for them. Pure.
 */
import type { ApiObject } from '../../../../runtime/kubernetes/api/objects/object-bytes.ts';
import type { Objects } from './chart-site.ts';

export interface Sites {
  readonly helm: Objects;
  readonly otherHelm: Objects;
  readonly recipe: Objects;
}

/** Values by `OBJECT: PATH`. */
type Fields = ReadonlyMap<string, string>;

const records = /^(Event\b|IPAddress\.|Secret \S+\/sh\.helm\.release\.|\w+ kube-system\/trivet-)/;
/** The server sets these fields, or a tool marks its objects with them. */
const bookkeeping = [
  /^(status|metadata\.(uid|resourceVersion|generation|creationTimestamp|managedFields))$/,
  /^metadata\.(annotations|labels)\.(meta\.helm\.sh\/|trivet\/|applyset\.|app\.kubernetes\.io\/managed-by$)/,
  /controller-uid$/,
];
const allocated = /\.(clusterIPs?(\.\d)?|nodePort|healthCheckNodePort)$/;

/** Returns a line for each object that only one site has, and for each field that differs. */
export function compareSites(sites: Sites): readonly string[] {
  const [helm, otherHelm, recipe] = [fieldsOf(sites.helm), fieldsOf(sites.otherHelm), fieldsOf(sites.recipe)];
  const generated = new Map<string, string>();
  const isAlike = (field: string): boolean => {
    const [expected, found] = [helm.get(field), recipe.get(field)];
    if (expected === undefined || found === undefined) return false;
    if (allocated.test(field) && expected !== otherHelm.get(field)) return true;
    if (expected === otherHelm.get(field)) return expected === found;
    // Fields that share a random value under Helm must share one here too.
    if (!generated.has(expected)) generated.set(expected, found);
    return generated.get(expected) === found && shapeOf(expected) === shapeOf(found);
  };
  const lines = [...new Set([...helm.keys(), ...recipe.keys()])].flatMap((field) => {
    const [key = ''] = field.split(': ');
    if (!(key in sites.helm)) return `${key}: only the recipe has it`;
    if (!(key in sites.recipe)) return `${key}: only Helm has it`;
    return isAlike(field) ? [] : `${field}: Helm has ${helm.get(field)}, the recipe has ${recipe.get(field)}`;
  });
  return [...new Set(lines)];
}

/** Returns the fields that Helm's upgrade has kept, but the recipe's update has changed. */
export function findLostValues(first: Sites, second: Sites): readonly string[] {
  const [helmBefore, helmAfter] = [fieldsOf(first.helm), fieldsOf(second.helm)];
  const [before, after] = [fieldsOf(first.recipe), fieldsOf(second.recipe)];
  const other = fieldsOf(first.otherHelm);
  // A checksum only restarts pods. It may change where Helm has changed another one of these pods.
  const podsOf = (field: string) => /^(.+): spec\.template\.metadata\.annotations\.checksum/.exec(field)?.[1];
  const restarted = [...helmBefore].flatMap(
    ([field, value]) => (value !== helmAfter.get(field) && podsOf(field)) || [],
  );
  return [...helmBefore]
    .filter(([field]) => !restarted.includes(podsOf(field) ?? ''))
    .filter(([field, value]) => value !== other.get(field) && value === helmAfter.get(field))
    .flatMap(([field]) => (before.get(field) === after.get(field) ? [] : field));
}

/** Keys and certificates have no fixed length. */
function shapeOf(value: string): string | number {
  const decoded = Buffer.from(value, 'base64').toString();
  return /^-----BEGIN [A-Z ]*?(CERTIFICATE|PRIVATE KEY)/.exec(decoded)?.[1] ?? value.length;
}

function fieldsOf(objects: Objects): Fields {
  const fields = new Map<string, string>();
  const visit = (key: string, value: ApiObject[string], path: string): void => {
    if (bookkeeping.some((pattern) => pattern.test(path))) return;
    const entries = typeof value === 'object' && value !== null ? Object.entries(value) : [];
    if (entries.length === 0) fields.set(`${key}: ${path}`, JSON.stringify(value));
    for (const [name, inner] of entries) visit(key, inner, path === '' ? name : `${path}.${name}`);
  };
  for (const [key, object] of Object.entries(objects)) if (!records.test(key)) visit(key, object, '');
  return fields;
}
