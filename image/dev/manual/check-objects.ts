/** Checks Kubernetes objects as a strict build does, and the rules that Trivet reads from inside them. */
import assert from 'node:assert/strict';
import { describeInvalidRules } from '../../../runtime/components/manifests/apply/generated/declarations.ts';
import { parseTexts } from '../../../runtime/components/manifests/read/parse/list-manifests.ts';
import { readRules } from '../../../runtime/components/manifests/trial/read-rules.ts';
import type { ApiObject } from '../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { checkManifests } from '../../builder/application/check-manifests.ts';
import type { DryApi } from '../../builder/application/dry-api.ts';
import { choiceOf } from '../../fleet/sites/render/annotations.ts';
import { mergeValues, substitute, type Values } from '../../fleet/sites/render/substitute.ts';
import { checkRoutes, isOfGatewayApi } from './check-routes.ts';
import { sampleObjects, sampleSite } from './sample-objects.ts';

/** Returns the faults and warnings. Throws if the text cannot be read as manifests. */
export async function checkObjects(text: string, api: DryApi): Promise<string[]> {
  const faults: string[] = [];
  const report = (fault: string): void => void faults.push(fault);
  const manifests = parseTexts([{ name: 'example', text }], report)
    .flat()
    .map((one) => {
      const isPatch = choiceOf(one, 'trivet/patch') !== undefined;
      const hasValues = isPatch || choiceOf(one, 'trivet/values') === 'true';
      const filled = hasValues ? substitute(one.object, sampleSite, one.placeOf) : one.object;
      return { ...one, object: { ...filled, ...(isPatch && completeObject(filled.kind, { ...filled })) } };
    });
  await checkManifests(
    manifests.filter(({ object }) => !isOfGatewayApi(object)),
    { api, warn: report, fault: report },
  );
  const objects = manifests.map(({ object }) => object as ApiObject);
  return [...faults, ...checkRoutes(objects), readRules(objects).fault, describeInvalidRules(objects)].filter(
    (fault) => fault !== null,
  );
}

export function completeObject(kind: string, part: Values): Values {
  const sample = sampleObjects[kind];
  assert(sample, `add a ${kind} to image/dev/manual/sample-objects.ts`);
  return mergeValues([{ ...sample, kind, metadata: { name: 'example' } }, part]);
}
