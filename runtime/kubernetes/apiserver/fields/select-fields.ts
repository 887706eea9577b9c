/** Checks the field selectors of a resource, and matches objects against them. Pure. */

import { type FieldSelector, matchesFields } from '../../api/selectors/field-selector.ts';
import { ApiError } from '../../api/status.ts';
import type { Resource } from '../resources/resource.ts';
import { defaultRules, type FieldRules, specialRules } from './known-fields.ts';

type Named = Pick<Resource, 'group' | 'resource'>;

/** Throws `ApiError` (400) with kube-apiserver's message if the resource does not know a field. */
export function checkFields({ fields, refusal }: FieldRules, selector: FieldSelector): void {
  const unknown = selector.find(({ field }) => !Object.hasOwn(fields, field));
  if (unknown !== undefined) throw new ApiError('BadRequest', refusal(unknown.field));
}

/**
 * @param selector must have passed `checkFields`.
 * @param object in the version of the request
 */
export function hasFields({ fields }: FieldRules, selector: FieldSelector, object: unknown): boolean {
  return matchesFields(selector, (field) => (Object.hasOwn(fields, field) ? fields[field]!(object) : ''));
}

export function fieldRulesOf({ group, resource }: Named): FieldRules {
  return specialRules.get(`${group}/${resource}`) ?? defaultRules;
}
