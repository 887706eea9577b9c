/**
 * Puts a checksum of Secrets and ConfigMaps into the templates of their pods, so that a change replaces the
 * pods. `keyed-checksums.ts` hides it at the site. Pure.
 */
import { hash } from 'node:crypto';
import { objectAt } from '../../../../kubernetes/api/objects/read-path.ts';
import { generateAnnotation } from '../../apply/generated/declarations.ts';
import { annotationOf } from '../../objects/annotations.ts';
import { withField, withoutStringData } from '../../objects/edit-object.ts';
import { inAllForms } from '../../objects/forms.ts';
import { referencesOf, titleOf } from '../../objects/references.ts';
import type { Manifest, ParsedManifest } from '../parse/parse-manifests.ts';

export interface Reports {
  readonly warn: (text: string) => void;
  readonly fault: (text: string) => void;
}

const annotation = 'trivet/restart-on-change';
export const checksumField = ['spec', 'template', 'metadata', 'annotations', 'trivet/checksum'];
const [sourceKinds, workloadKinds] = [
  ['Secret', 'ConfigMap'],
  ['Deployment', 'StatefulSet', 'DaemonSet'],
];

/** Either side can decline the restarts with `false`. */
export function withChecksums(
  all: readonly ParsedManifest[],
  { warn, fault }: Reports,
): readonly ParsedManifest[] {
  for (const one of all)
    if (![undefined, 'true', 'false'].some((choice) => choice === choiceOf(one)))
      fault(
        `${one.placeOf(['metadata', 'annotations', annotation])}: ${annotation} must be "true" or "false", in quotes.`,
      );
  const unused = new Set(all.filter((one) => choiceOf(one) === 'true'));
  const sources = new Map(
    all.filter(({ object }) => sourceKinds.includes(object.kind)).map((one) => [titleOf(one.object), one]),
  );
  const result = all.map((workload) => {
    const { object } = workload;
    if (!workloadKinds.includes(object.kind)) return workload;
    const watched = [...new Set(referencesOf(object).map(({ title }) => title))]
      .sort()
      .flatMap((title) => sources.get(title) ?? [])
      .filter((source) => ![workload, source].map(choiceOf).includes('false'));
    if (watched.length === 0) return workload;
    for (const one of [workload, ...watched]) unused.delete(one);
    const checksum = hash('sha256', JSON.stringify(watched.map(contentOf))).slice(0, 16);
    const change = (form: Manifest) => withField(form, checksumField, checksum);
    return { ...workload, object: inAllForms(object, change) };
  });
  for (const { object, placeOf } of unused) {
    const kinds = [...sourceKinds, ...workloadKinds];
    if (!kinds.includes(object.kind))
      fault(`${placeOf()}: ${annotation} is only for ${kinds.join(', ')}: take it out.`);
    else
      warn(
        `${placeOf()}: ${annotation} has no effect: these manifests must have both the workload and its Secret or ConfigMap.`,
      );
  }
  return result;
}

function choiceOf({ object }: ParsedManifest): unknown {
  return objectAt(object, 'metadata', 'annotations')[annotation];
}

/** Labels, the order of keys and the choice of `stringData` do not count. */
function contentOf({ object }: ParsedManifest): unknown {
  const data = { ...objectAt(withoutStringData(object), 'data'), ...objectAt(object, 'binaryData') };
  return [
    Object.keys(data)
      .sort()
      .map((key) => [key, data[key]]),
    annotationOf(object, generateAnnotation),
  ];
}
