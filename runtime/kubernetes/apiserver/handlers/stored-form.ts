/**
 * Before 1.34, the metadata of a template was stored with `creationTimestamp: null`. An update must not take
 * the loss of this field for a change, which would raise the generation, or be refused for a Job. Pure.
 */
import { since } from '../../../base/kubernetes-release.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { listAt, objectAt } from '../../api/objects/read-path.ts';
import type { ServedKind } from './served-kind.ts';

/** Returns the stored object as the served release writes it; usually the same object. */
export function inServedForm(kind: ServedKind, stored: ApiObject): ApiObject {
  if (!since(34) || kind.type === null) return stored;
  const spec = objectAt(stored, 'spec');
  const ofClaims = listAt(spec, 'volumes').map((volume) =>
    objectAt(volume, 'ephemeral', 'volumeClaimTemplate'),
  );
  const templates = [stored.template, spec.template, spec.jobTemplate, ...ofClaims];
  return templates.some((one) => objectAt(one, 'metadata').creationTimestamp === null)
    ? kind.normalize(stored)
    : stored;
}
