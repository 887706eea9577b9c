/** Warns if a Job would keep every failed version from being undone, and nobody has chosen that. */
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
import { isRules } from '../../../runtime/components/manifests/trial/read-rules.ts';
import type { ApiObject } from '../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { booleanAt, isSet, stringAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';

/**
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
