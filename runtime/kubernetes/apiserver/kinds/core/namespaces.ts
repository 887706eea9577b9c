/**
 * Namespaces. The server deletes a namespace only after all objects in it are gone.
 * (pkg/registry/core/namespace) Pure.
 */

import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import type { Namespace } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkName, when } from '../meta/field-checks.ts';
import { finalizerName, namespaceName } from '../meta/names.ts';

const nameLabel = 'kubernetes.io/metadata.name';
/** This finalizer keeps a namespace until the namespace controller has deleted everything in it. */
const ownFinalizer = 'kubernetes';

export const namespaces = kindStrategy<ApiObject>({
  name: namespaceName,
  hasStatus: true,
  resets: { '': ['status'], status: ['spec'], finalize: ['status'] },
  setDefaults,
  prepareCreate,
  prepareUpdate: (next, old) => ({ ...next, spec: old.spec }),
  check: checkFinalizers,
  checkStatusUpdate: checkPhase,
  // When the namespace is empty, the namespace controller removes `ownFinalizer` through this subresource.
  parts: {
    finalize: { take: (sent, old) => ({ ...old, spec: sent.spec ?? {} }), check: checkFinalizers },
  },
  isHeld: (object) => ((object as unknown as Namespace).spec?.finalizers ?? []).length > 0,
  markDeleted: (object) => ({ ...object, status: { ...(object.status as object), phase: 'Terminating' } }),
});

function checkFinalizers(object: ApiObject): readonly FieldError[] {
  const { spec } = object as unknown as Namespace;
  return (spec?.finalizers ?? []).flatMap((name) => checkName(finalizerName, name, 'spec.finalizers'));
}

function setDefaults(object: ApiObject): ApiObject {
  const { metadata, status } = object as unknown as Namespace;
  const name = metadata?.name ?? '';
  return {
    ...object,
    ...(name === ''
      ? {}
      : { metadata: { ...object.metadata, labels: { ...object.metadata.labels, [nameLabel]: name } } }),
    status: { ...status, phase: status?.phase || 'Active' },
  };
}

function prepareCreate(object: ApiObject): ApiObject {
  const finalizers = (object as unknown as Namespace).spec?.finalizers ?? [];
  return {
    ...object,
    spec: { finalizers: finalizers.includes(ownFinalizer) ? finalizers : [...finalizers, ownFinalizer] },
    status: { phase: 'Active' },
  };
}

function checkPhase(next: ApiObject): readonly FieldError[] {
  const { metadata, status } = next as unknown as Namespace;
  const isDeleted = metadata?.deletionTimestamp !== undefined && metadata.deletionTimestamp !== null;
  const [phase, state] = isDeleted ? ['Terminating', 'not empty'] : ['Active', 'empty'];
  const why = `may only be '${phase}' if \`deletionTimestamp\` is ${state}`;
  return when(status?.phase !== phase, invalidValue('status.Phase', status?.phase ?? '', why));
}
