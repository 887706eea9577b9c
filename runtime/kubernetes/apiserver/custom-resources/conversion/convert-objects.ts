/**
 * Converts objects between the versions of a definition: by changing the apiVersion only, or by a webhook.
 * The webhook must return the same objects in the same order. The webhook may change their labels and
 * annotations. Changes to other metadata are ignored or refused.
 * (k8s.io/apiextensions-apiserver/pkg/apiserver/conversion)
 */

import { messageOf } from '../../../../base/message-of.ts';
import type { ApiObject, ObjectMetadata } from '../../../api/objects/object-bytes.ts';
import type { CustomResourceDefinition } from '../../../api/schemas/generated/types/apiextensions-v1.ts';
import { stringifyJson } from '../../../api/schemas/json-text.ts';
import {
  isObject,
  isSameJson,
  type JsonValue,
  withoutUndefined,
} from '../../../api/schemas/protobuf/json-value.ts';
import { ApiError } from '../../../api/status.ts';
import type { ConvertObjects } from '../served/custom-kind.ts';
import type { CallWebhook } from './call-webhook.ts';

/** Maximum size of the objects in one request to a webhook, as JSON. */
const batchCharacters = 16 * 1024 * 1024;
/** This many objects always fit into one batch, because the size of an object is limited. */
const smallBatch = 8;

export function convertByDefinition(
  { spec, metadata }: CustomResourceDefinition,
  callWebhook: CallWebhook,
): ConvertObjects {
  const { conversion } = spec;
  const webhook = conversion?.strategy === 'Webhook' ? conversion.webhook : undefined;
  if (webhook === undefined)
    return (objects, apiVersion) => objects.map((object) => renamed(object, apiVersion));
  return async (objects, apiVersion) => {
    const others = objects.filter((object) => object.apiVersion !== apiVersion);
    if (others.length === 0) return objects;
    const fail = (why: string): ApiError => {
      const from = others[0]?.apiVersion ?? '';
      const what = `conversion webhook for ${from}, Kind=${spec.names.kind} failed: ${why}`;
      return new ApiError('InternalError', what);
    };
    const all: ApiObject[] = [];
    for (const some of inBatches(others)) {
      const answer = await callWebhook(webhook, reviewOf(some, apiVersion, metadata?.uid ?? '')).catch(
        (error: unknown) => {
          throw fail(messageOf(error));
        },
      );
      all.push(...readAnswer(answer, some, apiVersion, fail));
    }
    const converted = all.values();
    return objects.map((object) =>
      object.apiVersion === apiVersion ? object : (converted.next().value as ApiObject),
    );
  };
}

/** Splits a long list, because the size of a webhook's response is limited. */
function inBatches(objects: readonly ApiObject[]): readonly (readonly ApiObject[])[] {
  if (objects.length <= smallBatch) return [objects];
  const batches: ApiObject[][] = [[]];
  let characters = 0;
  for (const object of objects) {
    const own = stringifyJson(object).length;
    if (characters > 0 && characters + own > batchCharacters) {
      batches.push([]);
      characters = 0;
    }
    characters += own;
    batches.at(-1)?.push(object);
  }
  return batches;
}

function renamed(object: ApiObject, apiVersion: string): ApiObject {
  return object.apiVersion === apiVersion ? object : { ...object, apiVersion };
}

function reviewOf(objects: readonly ApiObject[], desiredAPIVersion: string, uid: string) {
  return {
    kind: 'ConversionReview',
    apiVersion: 'apiextensions.k8s.io/v1',
    request: { uid, desiredAPIVersion, objects },
  };
}

function readAnswer(
  answer: unknown,
  sent: readonly ApiObject[],
  apiVersion: string,
  fail: (why: string) => ApiError,
): readonly ApiObject[] {
  const response = isObject(answer) && isObject(answer.response) ? answer.response : null;
  if (response === null) throw fail('no response provided');
  const result = isObject(response.result) ? response.result : {};
  if (result.status !== 'Success') {
    const message =
      typeof result.message === 'string' && result.message !== '' ? result.message : 'no message';
    throw fail(message);
  }
  const objects = Array.isArray(response.convertedObjects) ? response.convertedObjects : [];
  if (objects.length !== sent.length)
    throw fail(`expected ${sent.length} converted objects, got ${objects.length}`);
  return objects.map((object, index) => {
    const why = refuse(object as JsonValue, sent[index] as ApiObject, apiVersion);
    if (why !== null) throw fail(`invalid converted object at index ${index}: ${why}`);
    return withKeptMetadata(object as unknown as ApiObject, sent[index] as ApiObject);
  });
}

function refuse(object: JsonValue, sent: ApiObject, apiVersion: string): string | null {
  if (!isObject(object) || !isObject(object.metadata)) return 'metadata must be an object';
  if (object.apiVersion !== apiVersion)
    return `invalid groupVersion (expected ${apiVersion}, received ${object.apiVersion})`;
  if (object.kind !== sent.kind) return `invalid kind (expected ${sent.kind}, received ${object.kind})`;
  const { metadata } = object;
  const changed = ['name', 'namespace', 'uid'].find(
    (field) => (metadata[field] ?? null) !== (sent.metadata[field] ?? null),
  );
  return changed === undefined ? null : `metadata.${changed} is immutable`;
}

/** Keeps the labels and annotations that the webhook returned, and restores all other metadata. */
function withKeptMetadata(object: ApiObject, { metadata: sent }: ApiObject): ApiObject {
  const { labels: _, annotations: __, ...kept } = sent;
  const { labels, annotations } = object.metadata;
  const metadata = { ...kept, ...withoutUndefined({ labels, annotations }) } as ObjectMetadata;
  return isSameJson(metadata, object.metadata) ? object : { ...object, metadata };
}
