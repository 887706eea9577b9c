/** Lists the fields of a recipe that have no effect in a local cluster. */
import { replacedSettings } from './cluster-plan.ts';

type Fields = Readonly<Record<string, unknown>>;

/** Fields that only name or package an image. Nobody expects them to change a running cluster. */
const ofBuild = [
  'extends',
  'name',
  'version',
  'architecture',
  'target',
  'debian',
  'formats',
  'keys',
  'strict',
  'edition',
];
const ofAgent = ['cluster', 'node', 'agent', 'addons'];
const ofNodes = ['images', 'manifests', 'registries', 'certificates'];

/**
 * Any field that is not known to apply counts as skipped, so a new field is never ignored silently.
 * @param written the recipe's fields, without defaults
 */
export function skippedFields(written: Fields, isApiOnly: boolean, hasSlots = false): readonly string[] {
  const applied = [...ofBuild, ...ofAgent, ...(isApiOnly ? [] : ofNodes)];
  const inner = replacedSettings(hasSlots).flatMap((name) => [name, `agent.${name}`]);
  const sections = hasSlots ? ['kernel', 'update'] : ['kernel'];
  const others = Object.keys(written).filter((name) => !sections.includes(name) && !applied.includes(name));
  const ofSections = sections
    .flatMap((section) => Object.keys(written[section] ?? {}).map((name) => `${section}.${name}`))
    .filter((name) => name !== 'update.healthSeconds');
  const candidates = new Set([...others, ...ofSections, ...inner]);
  return [...candidates].filter((name) => isSet(written, name)).sort();
}

function isSet(fields: Fields, name: string): boolean {
  const value = name
    .split('.')
    .reduce<unknown>((parent, key) => (parent as Fields | undefined)?.[key], fields);
  return (
    value !== undefined && value !== null && (typeof value !== 'object' || Object.keys(value).length > 0)
  );
}
