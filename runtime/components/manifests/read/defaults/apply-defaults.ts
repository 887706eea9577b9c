/**
 * Writes the safe defaults into a list's objects: at the build, at `trivet fleet apply`, or when a source is
 * fetched. The stored list is then plain, so a change of these defaults reaches only new releases. Pure.
 */
import { parse, stringify } from 'yaml';
import { strategyForPreviousVersion } from '../../../../base/previous-version.ts';
import { edition, editionRule } from '../../../../config/release-schema.ts';
import { isSet, objectAt, stringAt } from '../../../../kubernetes/api/objects/read-path.ts';
import { titleOf, usedClaims } from '../../../../kubernetes/controllers/writers/claim-use.ts';
import { type FindClaim, isSingleWriter } from '../../../../kubernetes/controllers/writers/one-writer.ts';
import { fastFailoverAnnotation, tolerationsOfLoss } from '../../../fast-failover.ts';
import { withField } from '../../objects/edit-object.ts';
import { inAllForms } from '../../objects/forms.ts';
import { isRules, maxRulesCharacters } from '../../trial/read-rules.ts';
import type { Manifest, ParsedManifest } from '../parse/parse-manifests.ts';
import { type Reports, withChecksums } from './restart-on-change.ts';

export function applyDefaults(all: readonly ParsedManifest[], reports: Reports): readonly ParsedManifest[] {
  const byTitle = new Map(all.map(({ object }) => [titleOf(object), object]));
  const findClaim = (key: string) => byTitle.get(`PersistentVolumeClaim ${key}`);
  const changed = all.map((one) => ({
    ...one,
    object: isRules(one.object)
      ? withoutEdition(one, reports)
      : inAllForms(one.object, (form) => withFastFailover(withStrategy(form, findClaim))),
  }));
  return withChecksums(changed, reports);
}

/** Rules may name their format, but `releaseSchema` has no such field. */
function withoutEdition({ object, placeOf }: ParsedManifest, { fault }: Reports): Manifest {
  const { edition: named, ...others } = parseRules(object);
  if (named === undefined) return object;
  if (String(named) !== String(edition)) fault(`${placeOf(['data', 'rules'])}: edition ${editionRule}.`);
  return withField(object, ['data', 'rules'], stringify(others));
}

function withStrategy(object: Manifest, findClaim: FindClaim): Manifest {
  return isSingleWriter(object, findClaim)
    ? withField(object, ['spec', 'strategy'], strategyForPreviousVersion)
    : object;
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
function parseRules(map: Manifest) {
  const text = stringAt(map, 'data', 'rules');
  try {
    return objectAt(text.length > maxRulesCharacters ? null : parse(text, { logLevel: 'error' }));
  } catch {
    return objectAt(null);
  }
}
