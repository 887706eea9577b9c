/** Turns the recipe's field `release` into an object of the manifests, and asks for missing rules. */

import { parse } from 'yaml';
import {
  annotationOf,
  eventsOf,
  helmReleaseAnnotation,
} from '../../../runtime/components/manifests/objects/annotations.ts';
import { formOf } from '../../../runtime/components/manifests/objects/forms.ts';
import { isJob, repeatAnnotation } from '../../../runtime/components/manifests/plan/job-runs.ts';
import { isTask } from '../../../runtime/components/manifests/plan/plan-hook.ts';
import type { ParsedManifest } from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { isRules, readRules } from '../../../runtime/components/manifests/trial/read-rules.ts';
import { type ReleaseRules, rulesLabel } from '../../../runtime/config/release-schema.ts';
import type { ApiObject } from '../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { booleanAt, isSet, stringAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../base/build-error.ts';

/** @throws BuildError if the rules have no release, or if rules among the manifests are invalid */
export function withReleaseRules(
  found: readonly ParsedManifest[],
  release: ReleaseRules | undefined,
  file: string,
): readonly ParsedManifest[] {
  if (release !== undefined && found.length === 0)
    throw new BuildError(
      'recipe',
      `${file}: "release" is about the recipe’s manifests and charts, and there are none. Sources and fleets have their rules among their own manifests: see docs/releases.md.`,
    );
  const metadata = {
    name: 'trivet-release-rules',
    namespace: 'kube-system',
    labels: { [rulesLabel]: 'true' },
  };
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { rules: JSON.stringify(release) } };
  const all = release === undefined ? found : [...found, { object, placeOf: () => `${file}, release` }];
  const { fault } = readRules(all.map((one) => one.object));
  if (fault !== null)
    throw new BuildError('recipe', `${all.find((one) => isRules(one.object))?.placeOf()}: ${fault}`);
  return all;
}

/**
 * Warns if a Job would keep every failed version from being undone, and nobody has chosen that.
 * @param manifests without the rules of the recipe. Rules among them must be valid.
 * @param written the recipe without its defaults
 */
export function askForUndo(manifests: readonly ParsedManifest[], written: unknown): string | null {
  const rules = manifests.find(({ object }) => isRules(object));
  const stated = rules
    ? { release: parse(stringAt(rules.object, 'data', 'rules'), { logLevel: 'error' }) }
    : written;
  if (isSet(stated, 'release', 'undo') || booleanAt(stated, 'release', 'undoData')) return null;
  const job = manifests.find(({ object }) =>
    runsForEachVersion(formOf(object, 'upgrade') as ApiObject | null),
  );
  if (job === undefined) return null;
  const field = rules
    ? `"undo" in the ConfigMap ${rules.object.metadata.name}`
    : '"release.undo" in the recipe';
  return `${job.placeOf()}: ${job.object.kind} ${job.object.metadata.name} runs for each version, and a version that fails after it has changed data is not rolled back. Set ${field}: "always" if the previous version can use the data afterwards, and otherwise "safe", which only ends this warning. To go back together with the data, set "undoData: true" instead.`;
}

function runsForEachVersion(object: ApiObject | null): boolean {
  if (object === null || !isTask(object) || booleanAt(object, 'spec', 'suspend')) return false;
  const events = annotationOf(object, helmReleaseAnnotation) === '' ? [] : eventsOf(object);
  if (events.length > 0) return events.some((event) => event.endsWith('upgrade'));
  return isJob(object) && !['false', 'if-spec-changes'].includes(annotationOf(object, repeatAnnotation));
}
