/**
 * The `scale` subresource of a custom resource. The definition names the paths of the replicas and of the
 * selector. (k8s.io/apiextensions-apiserver/pkg/registry/customresource/etcd.go) Pure.
 */

import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { objectAt } from '../../../api/objects/read-path.ts';
import type { CustomResourceSubresourceScale } from '../../../api/schemas/generated/types/apiextensions-v1.ts';
import {
  isObject,
  type JsonObject,
  type JsonValue,
  setOwn,
} from '../../../api/schemas/protobuf/json-value.ts';
import { ApiError, type FieldError, invalid } from '../../../api/status.ts';
import type { ScaleView } from '../../handlers/served-kind.ts';
import { makeScale } from '../../kinds/scale.ts';
import { invalidAt } from '../schema/faults.ts';

const maxReplicas = 2 ** 31 - 1;

export function customScale(scale: CustomResourceSubresourceScale): ScaleView {
  const { specReplicasPath, statusReplicasPath, labelSelectorPath = '' } = scale;
  return {
    read: (object) => {
      const replicas = valueAt(object, specReplicasPath);
      const selector = labelSelectorPath === '' ? undefined : valueAt(object, labelSelectorPath);
      if (replicas === undefined) {
        const why = `Internal error occurred: the spec replicas field ${JSON.stringify(specReplicasPath)} does not exist`;
        throw new ApiError('InternalError', why);
      }
      const current = Number(valueAt(object, statusReplicasPath) ?? 0);
      return makeScale(
        object,
        { replicas: Number(replicas) },
        current,
        typeof selector === 'string' ? selector : '',
      );
    },
    write: (object, wanted) => {
      const replicas = Number(objectAt(wanted, 'spec').replicas ?? 0);
      if (!Number.isInteger(replicas) || replicas < 0) {
        const error = invalidAt('spec.replicas', replicas, 'must be greater than or equal to 0');
        throw invalid({ group: 'autoscaling', kind: 'Scale' }, object.metadata.name ?? '', [error]);
      }
      const { resourceVersion: _, ...metadata } = object.metadata;
      const { resourceVersion } = wanted.metadata;
      const named = resourceVersion === undefined ? metadata : { ...metadata, resourceVersion };
      const written = withValue(object as JsonObject, stepsOf(specReplicasPath), replicas);
      return { ...written, metadata: named } as unknown as ApiObject;
    },
  };
}

function stepsOf(path: string): readonly string[] {
  return path.replace(/^\./, '').split('.');
}

function valueAt(object: unknown, path: string): unknown {
  let value: unknown = object;
  for (const step of stepsOf(path)) {
    if (!isObject(value) || !Object.hasOwn(value, step)) return undefined;
    value = value[step];
  }
  return value ?? undefined;
}

function withValue(
  object: JsonObject,
  [step = '', ...rest]: readonly string[],
  value: JsonValue,
): JsonObject {
  const next: JsonObject = { ...object };
  const below = Object.hasOwn(object, step) ? object[step] : undefined;
  setOwn(next, step, rest.length === 0 ? value : withValue(isObject(below) ? below : {}, rest, value));
  return next;
}

/**
 * Checks the number of replicas in the part that the request writes, `spec` or `status`. For `status`, also
 * checks the selector. This prevents invalid values in the `scale` subresource.
 */
export function checkScale(
  scale: CustomResourceSubresourceScale,
  object: ApiObject,
  part: 'spec' | 'status',
): readonly FieldError[] {
  const path = part === 'spec' ? scale.specReplicasPath : scale.statusReplicasPath;
  const replicas = valueAt(object, path) ?? 0;
  const selector = valueAt(object, scale.labelSelectorPath ?? '') ?? '';
  const wrong = (why: string): FieldError[] => [invalidAt(path, replicas, why)];
  const ofReplicas =
    typeof replicas !== 'number' || !Number.isInteger(replicas)
      ? [
          invalidAt(
            path,
            0,
            `${path} accessor error: ${String(replicas)} is of the type ${typeof replicas}, expected int64`,
          ),
        ]
      : replicas < 0
        ? wrong('should be a non-negative integer')
        : replicas > maxReplicas
          ? wrong(`should be less than or equal to ${maxReplicas}`)
          : [];
  if (part === 'spec' || typeof selector === 'string') return ofReplicas;
  const why = `${scale.labelSelectorPath} accessor error: ${String(selector)} is of the type ${typeof selector}, expected string`;
  return [...ofReplicas, invalidAt(scale.labelSelectorPath ?? '', '', why)];
}
