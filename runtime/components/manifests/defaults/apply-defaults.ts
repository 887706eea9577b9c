/**
 * Writes the defaults of an edition into a list's objects: at the build, at `trivet fleet apply`, or when a
 * source is fetched. The stored list is then plain, so every version of Trivet applies it alike. Pure.
 */
import { parse, stringify } from 'yaml';
import { newestEdition } from '../../../config/release-schema.ts';
import { isSet, objectAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { usedClaims } from '../../claim-use.ts';
import { fastFailoverAnnotation, tolerationsOfLoss } from '../../fast-failover.ts';
import { withoutOverlap } from '../claims/without-overlap.ts';
import { withField } from '../edit-object.ts';
import { inAllForms } from '../hooks/forms.ts';
import type { Manifest, ParsedManifest } from '../parse/parse-manifests.ts';
import { isRules, maxRulesCharacters } from '../trial/read-rules.ts';
import { type Reports, withChecksums } from './restart-on-change.ts';

/** @param ofRecipe the recipe's field `edition`. Sources and fleets have it in their release's rules. */
export function applyDefaults(
  all: readonly ParsedManifest[],
  reports: Reports,
  ofRecipe?: number,
): readonly ParsedManifest[] {
  const rules = all.find(({ object }) => isRules(object));
  const { edition, ...others } = parseRules(rules?.object);
  const isInRules = String(edition) === String(newestEdition);
  if (edition !== undefined && !isInRules)
    reports.fault(`${rules?.placeOf(['data', 'rules'])}: edition must be ${newestEdition}.`);
  if (!isInRules && ofRecipe === undefined) return withChecksums(all, false, reports);
  const changed = all.map((one) => ({
    ...one,
    object:
      one === rules && isInRules
        ? withField(one.object, ['data', 'rules'], stringify(others))
        : inAllForms(one.object, (form) => withFastFailover(withDefaultStrategy(form))),
  }));
  return withChecksums(changed, true, reports);
}

/** Call this before `applyDefaults`, which takes the edition out of the rules. */
export function hasEditionInRules(all: readonly ParsedManifest[]): boolean {
  return parseRules(all.find(({ object }) => isRules(object))?.object).edition !== undefined;
}

function withDefaultStrategy(object: Manifest): Manifest {
  return stringAt(object, 'spec', 'strategy', 'type') === '' ? withoutOverlap(object) : object;
}

/** A pod's own toleration or annotation says what its author wants. */
function withFastFailover(object: Manifest): Manifest {
  const template = objectAt(object, 'spec', 'template');
  const isWorkload = object.apiVersion === 'apps/v1' && ['Deployment', 'StatefulSet'].includes(object.kind);
  const hasChosen =
    isSet(template, 'metadata', 'annotations', fastFailoverAnnotation) ||
    tolerationsOfLoss(template).length > 0;
  return isWorkload && !hasChosen && usedClaims(object).length > 0
    ? withField(object, ['spec', 'template', 'metadata', 'annotations', fastFailoverAnnotation], 'true')
    : object;
}

/** `readRules` reports invalid rules. */
function parseRules(map: Manifest | undefined) {
  const text = stringAt(map, 'data', 'rules');
  try {
    return objectAt(text.length > maxRulesCharacters ? null : parse(text, { logLevel: 'error' }));
  } catch {
    return objectAt(null);
  }
}
