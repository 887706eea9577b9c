/** Serves `pods/binding` and `bindings`, with which a scheduler assigns a pod to a node. */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { objectAt } from '../../api/objects/read-path.ts';
import { ApiError, notFound } from '../../api/status.ts';
import { type Admitted, admitCreate } from '../handlers/admit.ts';
import { type ServedKind, storageKeyOf } from '../handlers/served-kind.ts';
import {
  answerWith,
  created,
  kindOf,
  readObjectOf,
  type SpecialHandler,
  type SpecialRequest,
} from '../handlers/special.ts';
import { bindPod } from '../kinds/core/binding.ts';

const bindingKind = { group: '', version: 'v1', kind: 'Binding' };
const pods = { group: '', version: 'v1', resource: 'pods' };

export const serveBinding: SpecialHandler = async (asked) => {
  const { info } = asked.request;
  const { object, warnings } = readObjectOf(asked, bindingKind);
  const name = info.subresource === '' ? (object.metadata.name ?? '') : info.name;
  const admitted = await admitCreate(asked, object, name);
  if ((admitted.object.metadata.name ?? name) !== name) {
    throw new ApiError('BadRequest', `name in URL does not match name in Binding object`);
  }
  await admitted.validate();
  await bind(asked, name, admitted);
  return answerWith(asked, created, { code: 201, warnings: [...warnings, ...admitted.warnings] });
};

async function bind(
  asked: SpecialRequest,
  name: string,
  { object: binding, dryRun }: Admitted,
): Promise<void> {
  const kind = kindOf(asked, pods);
  const place = storageKeyOf(kind, asked.request.info.namespace, name);
  const decide = (pod: ApiObject) => {
    const object = normalizeBound(kind, bindPod(pod, binding, asked.service.dependencies.now()));
    return { kind: 'store', object } as const;
  };
  const outcome = dryRun
    ? await kind.objects.foresee(place, decide)
    : await kind.objects.change(place, decide);
  if (outcome === null) throw notFound(kind.resource, name);
}

/**
 * Gives the same result as `kind.normalize`, but faster: the largest fields of the pod are not normalized,
 * because a binding does not change them. Placeholders stand in for these fields, so that the order of all
 * fields stays the same.
 */
function normalizeBound(kind: ServedKind, pod: ApiObject): ApiObject {
  const { managedFields } = pod.metadata;
  const { containers, volumes } = objectAt(pod, 'spec') as Readonly<Record<string, unknown>>;
  const small = kind.normalize({
    ...pod,
    metadata: { ...pod.metadata, ...(managedFields ? { managedFields: [{}] } : {}) },
    spec: { ...objectAt(pod, 'spec'), containers: [{}], ...(volumes ? { volumes: [{}] } : {}) },
  });
  return {
    ...small,
    metadata: { ...small.metadata, ...(managedFields ? { managedFields } : {}) },
    spec: { ...objectAt(small, 'spec'), containers, ...(volumes ? { volumes } : {}) },
  };
}
