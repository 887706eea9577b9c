/**
 * Finds the rules of the trial among a release's objects. The builder and `trivet fleet apply` use it too.
 * Pure.
 */

import { parse } from 'yaml';
import { messageOf } from '../../../base/message-of.ts';
import { type ReleaseRules, releaseSchema, rulesLabel } from '../../../config/release-schema.ts';
import { objectAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';

export interface FoundRules {
  readonly rules: ReleaseRules;
  /** A sentence if the rules are invalid. `rules` then has the defaults. */
  readonly fault: string | null;
}

export const maxRulesCharacters = 65_536;

export function isRules(object: unknown): boolean {
  return stringAt(object, 'kind') === 'ConfigMap' && rulesLabel in objectAt(object, 'metadata', 'labels');
}

/**
 * Returns the object as the cluster gets it. Every reader sees a ConfigMap, and the query of a check may have
 * a token. The trial needs no ConfigMap, because it reads the rules from the release itself.
 */
export function withoutQueries<Value extends object>(object: Value): Value {
  if (!isRules(object)) return object;
  const { rules, fault } = readRules([object]);
  if (fault === null && !rules.checks.some(({ url }) => url.includes('?'))) return object;
  const checks = rules.checks.map((check) => ({ ...check, url: check.url.replace(/\?.*/s, '?(removed)') }));
  const text = fault === null ? JSON.stringify({ ...rules, checks }) : '(invalid)';
  return { ...object, data: { ...objectAt(object, 'data'), rules: text } };
}

export function readRules(objects: readonly unknown[]): FoundRules {
  const [map, second] = objects.filter(isRules);
  const defaults = releaseSchema.parse({});
  if (map === undefined) return { rules: defaults, fault: null };
  const refuse = (why: string): FoundRules => ({
    rules: defaults,
    fault: `The release’s rules in the ConfigMap ${stringAt(map, 'metadata', 'name')} are invalid: ${why}.`,
  });
  if (second !== undefined)
    return refuse(`${stringAt(second, 'metadata', 'name')} has the label ${rulesLabel} too, so remove one`);
  const text = stringAt(map, 'data', 'rules');
  if (text === '' || text.length > maxRulesCharacters)
    return refuse('data.rules must be a text such as "undo: always", of at most 64 KiB');
  try {
    const { data, error } = releaseSchema.safeParse(parse(text, { logLevel: 'error' }));
    const { path = [], message } = error?.issues[0] ?? {};
    return data ? { rules: data, fault: null } : refuse(`${['rules', ...path].join('.')}: ${message}`);
  } catch (error) {
    return refuse(`data.rules is not YAML (${messageOf(error).split('\n')[0]})`);
  }
}
