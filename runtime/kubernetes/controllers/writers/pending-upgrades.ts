/**
 * Finds out whether a hook has taken a claim from a workload whose new template is still to come. The hook
 * may be deleted by now, so the answer comes from the records of Helm and of Trivet's manifests.
 */
import { gunzipSync } from 'node:zlib';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { listAt, objectAt, stringAt, stringsAt } from '../../api/objects/read-path.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import { titleOf } from './claim-use.ts';
import { hasProgramOf, hooksHaveTaken, type Neighbourhood } from './one-writer.ts';

/** On the inventory of a list of manifests. It has a line with the `titleOf` each such workload. */
export const stoppedAnnotation = 'trivet/stopped-writers';

/** A larger record of Helm is not unpacked, and stops no workload. */
const maxRecordBytes = 32 * 1024 * 1024;

export function stoppedIn(inventory: unknown): readonly string[] {
  return stringAt(inventory, 'metadata', 'annotations', stoppedAnnotation).match(/.+/g) ?? [];
}

/** Returns why the pod must not be created; null if it may. Reads the server, because a cache can lag. */
export async function explainPendingUpgrade(
  client: ApiClient,
  { workload, pod }: { readonly workload: ApiObject; readonly pod: ApiObject },
  around: Neighbourhood,
): Promise<string | null> {
  const { items } = await client.list({
    ...resources.configMaps,
    namespace: 'kube-system',
    labelSelector: 'applyset.kubernetes.io/id',
    metadataOnly: true,
  });
  const reason = 'It waits for its new version, because a hook has written to its PVC';
  if (items.flatMap(stoppedIn).includes(titleOf(workload))) return `${reason}.`;
  for await (const { record, action } of pendingInHelm(client, workload)) {
    const { parse } = await import('yaml');
    const namespace = stringAt(record, 'namespace');
    const read = (text: string): unknown => {
      try {
        const object = objectAt(parse(text, { logLevel: 'silent', uniqueKeys: false }));
        const metadata = objectAt(object, 'metadata');
        return { ...object, metadata: { ...metadata, namespace: metadata.namespace || namespace } };
      } catch {
        return null;
      }
    };
    const hooks = listAt(record, 'hooks').filter((one) => stringsAt(one, 'events').includes(`pre-${action}`));
    const { begun = [], later = [] } = Object.groupBy(hooks, (hook) =>
      stringAt(hook, 'last_run', 'phase') === '' ? 'later' : 'begun',
    );
    const inOrder = (some: readonly unknown[]) =>
      some.toSorted(compareHooks).map((hook) => read(stringAt(hook, 'manifest')));
    if (!hooksHaveTaken({ begun: inOrder(begun), later: inOrder(later) }, workload, around)) continue;
    const wanted = stringAt(record, 'manifest')
      .split(/^---$/m)
      .filter((text) => text.includes(workload.kind) && text.includes(workload.metadata.name ?? ''))
      .map(read)
      .find((object) => titleOf(object) === titleOf(workload));
    if (wanted === undefined || !hasProgramOf(wanted, pod))
      return `${reason}. If Helm was interrupted, run "helm rollback ${stringAt(record, 'name')}".`;
  }
  return null;
}

/** Yields the newest revision of the workload's release, unless Helm has finished it. */
async function* pendingInHelm(client: ApiClient, workload: ApiObject) {
  const annotation = (name: string) => stringAt(workload, 'metadata', 'annotations', `meta.helm.sh/${name}`);
  if (!/^[a-z0-9]([a-z0-9.-]{0,51}[a-z0-9])?$/.test(annotation('release-name'))) return;
  // Flux keeps the records in the namespace of its own object.
  const { items } = await client.list({
    ...resources.secrets,
    namespace: '',
    labelSelector: `owner=helm,name=${annotation('release-name')}`,
    metadataOnly: true,
  });
  const labelOf = (secret: unknown, name: string) => stringAt(secret, 'metadata', 'labels', name);
  for (const [namespace, revisions] of Map.groupBy(items, ({ metadata }) => metadata.namespace)) {
    if (namespace !== annotation('release-namespace') && namespace !== fluxNamespaceOf(workload)) continue;
    const newest = revisions.reduce((a, b) => (+labelOf(a, 'version') > +labelOf(b, 'version') ? a : b));
    const [, action] = /^pending-(\w+)$/.exec(labelOf(newest, 'status')) ?? [];
    if (action === undefined) continue;
    yield { action, record: unpack(await client.find(refIn(resources.secrets, newest.metadata))) };
  }
}

function fluxNamespaceOf(workload: ApiObject): string {
  return stringAt(workload, 'metadata', 'labels', 'helm.toolkit.fluxcd.io/namespace');
}

function unpack(secret: unknown): unknown {
  try {
    const packed = Buffer.from(atob(stringAt(secret, 'data', 'release')), 'base64');
    return JSON.parse(gunzipSync(packed, { maxOutputLength: maxRecordBytes }).toString());
  } catch {
    return null;
  }
}

function compareHooks(a: unknown, b: unknown): number {
  const [first, second] = [stringAt(a, 'name'), stringAt(b, 'name')];
  return Number(objectAt(a).weight ?? 0) - Number(objectAt(b).weight ?? 0) || (first < second ? -1 : 1);
}
