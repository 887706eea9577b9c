/**
 * Checks whether rules cover other rules, because users may only grant rights that they have. Each wanted
 * rule is split into parts with a single verb, resource and name. A part is covered if one of the owned rules
 * allows it. (k8s.io/component-helpers/auth/rbac/validation) Pure.
 */
import { ApiError } from '../../api/status.ts';
import { coversPath, type PolicyRule } from './policy-rule.ts';

/** The search ends after this many missing parts, because a few long lists have billions of combinations. */
const maxMissing = 2_000;
/** A check that needs more comparisons of names is refused. */
const maxComparisons = 20_000_000;

type Field = keyof PolicyRule;

/**
 * The first parts of `wanted` that `owned` does not cover.
 * @throws ApiError (413)
 */
export function missingRules(
  owned: readonly PolicyRule[],
  wanted: readonly PolicyRule[],
): readonly PolicyRule[] {
  const missing: PolicyRule[] = [];
  let comparisons = 0;
  /**
   * Chooses a value for each field in turn. `rules` are the indexes of the owned rules that allow all so far.
   */
  const search = (part: PolicyRule, [field, ...rest]: readonly Field[], rules: readonly number[]): void => {
    if (field === undefined) {
      if (rules.length === 0) missing.push(part);
      return;
    }
    // Values that the same rules allow have the same outcome, so only the first of them is searched.
    const covered = new Set<string>();
    const cost = rules.reduce((sum, index) => sum + 1 + owned[index]![field].length, 10);
    for (const value of field === 'resourceNames' && part[field].length === 0 ? [null] : part[field]) {
      comparisons += cost;
      if (missing.length >= maxMissing) return;
      if (comparisons > maxComparisons) throw new ApiError('RequestEntityTooLarge', tooComplex);
      const allowing = rules.filter((index) => allows(field, owned[index]![field], value));
      const [key, before] = [allowing.join(), missing.length];
      if (!covered.has(key)) search({ ...part, [field]: value === null ? [] : [value] }, rest, allowing);
      if (missing.length === before) covered.add(key);
    }
  };
  const all = [...owned.keys()];
  for (const rule of wanted) {
    search({ ...rule, nonResourceURLs: [] }, ['apiGroups', 'resources', 'verbs', 'resourceNames'], all);
    search(
      { ...rule, apiGroups: [], resources: [], resourceNames: [] },
      ['nonResourceURLs', 'verbs', 'resourceNames'],
      all,
    );
  }
  return missing;
}

const tooComplex =
  'the rules are too many to compare with your own rights: split the role, or ask an administrator to write it';

/** Merges rules that differ only in their verbs. */
export function compactRules(rules: readonly PolicyRule[]): readonly PolicyRule[] {
  const compacted = new Map<string, PolicyRule>();
  for (const rule of rules) {
    const { verbs, ...others } = rule;
    const key = JSON.stringify(others);
    compacted.set(key, { ...others, verbs: [...(compacted.get(key)?.verbs ?? []), ...verbs] });
  }
  return [...compacted.values()];
}

/** Formats a rule like Kubernetes: `{APIGroups:[""], Resources:["pods"], Verbs:["get"]}`. */
export function describeRule(rule: PolicyRule): string {
  const parts: readonly (readonly [string, readonly string[]])[] = [
    ['APIGroups', rule.apiGroups],
    ['Resources', rule.resources],
    ['NonResourceURLs', rule.nonResourceURLs],
    ['ResourceNames', rule.resourceNames],
    ['Verbs', rule.verbs],
  ];
  const shown = parts.filter(([, list]) => list.length > 0);
  const list = (texts: readonly string[]): string => texts.map((text) => JSON.stringify(text)).join(' ');
  return `{${shown.map(([name, texts]) => `${name}:[${list(texts)}]`).join(', ')}}`;
}

/** @param value null stands for all names, which a rule for named objects does not cover */
function allows(field: Field, list: readonly string[], value: string | null): boolean {
  if (value === null) return list.length === 0;
  if (field === 'resourceNames') return list.length === 0 || list.includes(value);
  if (field === 'resources') return coversResource(list, value);
  if (field === 'nonResourceURLs') return list.some((pattern) => coversPath(pattern, value));
  return list.includes('*') || list.includes(value);
}

function coversResource(resources: readonly string[], wanted: string): boolean {
  if (resources.includes('*') || resources.includes(wanted)) return true;
  const slash = wanted.indexOf('/');
  return slash !== -1 && resources.includes(`*${wanted.slice(slash)}`);
}
