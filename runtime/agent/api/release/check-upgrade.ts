/** Reads all built-in objects, and lists those that the newest release of Kubernetes treats more strictly. */

import { nextTurn } from '../../../base/host/time.ts';
import { newestRelease, servedRelease } from '../../../base/kubernetes-release.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { booleanAt, listAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { policyOf } from '../../../kubernetes/apiserver/admission/pod-security/levels.ts';
import type { Kinds } from '../../../kubernetes/apiserver/handlers/kinds.ts';
import { builtInGroupVersions } from '../../../kubernetes/apiserver/resources/built-in.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { type Resource, resources } from '../../../kubernetes/client/object-ref.ts';
import { findBreaks } from './find-breaks.ts';

export interface UpgradeCheck {
  readonly current: string;
  readonly newest: string;
  readonly findings: readonly { readonly object: string; readonly text: string }[];
  /** The number of further findings. */
  readonly omitted: number;
}

declare module '../../../admin/methods.ts' {
  interface AdminMethods {
    'kubernetes.check': { params: Empty; result: UpgradeCheck };
  }
}

const maxFindings = 500;
const maxTextLength = 600;
/** Their checks have not become stricter, and they can be large, many or secret. */
const skipped = ['events', 'secrets', 'configmaps', 'controllerrevisions', 'customresourcedefinitions'];

export async function checkUpgrade(client: ApiClient, kinds: Kinds): Promise<UpgradeCheck> {
  const current = servedRelease();
  const findings: UpgradeCheck['findings'][number][] = [];
  let omitted = 0;
  if (current !== newestRelease)
    for await (const finding of findAll(client, kinds)) {
      if (findings.length < maxFindings) findings.push(finding);
      else omitted += 1;
    }
  return { current, newest: newestRelease, findings, omitted };
}

async function* findAll(client: ApiClient, kinds: Kinds) {
  const labels = new Map<string | undefined, ApiObject['metadata']['labels']>();
  for await (const { metadata } of objectsOf(client, resources.namespaces))
    labels.set(metadata.name, metadata.labels);
  for (const resource of builtInGroupVersions().flatMap((one) => one.resources)) {
    const { kind, version, storage } = resource;
    if (storage?.kind.version !== version || skipped.includes(resource.resource)) continue;
    for await (const object of objectsOf(client, resource)) {
      const { name, namespace } = object.metadata;
      // Its workload has the same findings.
      const owners = listAt(object, 'metadata', 'ownerReferences');
      if (
        owners.some(
          (one) => booleanAt(one, 'controller') && /^(apps|batch)\//.test(stringAt(one, 'apiVersion')),
        )
      )
        continue;
      const level = policyOf(labels.get(namespace) ?? {}).of.enforce;
      for (const text of findBreaks({ ...object, kind }, kinds.served(resource).strategy, level))
        yield {
          object: `${kind} ${namespace ? `${namespace}/` : ''}${name}`,
          text: text.slice(0, maxTextLength),
        };
    }
  }
}

async function* objectsOf(client: ApiClient, resource: Resource): AsyncGenerator<ApiObject> {
  let next = '';
  do {
    const page = await client.list(
      { ...resource, namespace: '' },
      { limit: 100, ...(next && { continue: next }) },
    );
    yield* page.items;
    next = page.continue;
    await nextTurn();
  } while (next);
}
