/** Reads Helm's record of an unfinished upgrade. It is loaded only for workloads that Helm has installed. */
import { gunzipSync } from 'node:zlib';
import { parse } from 'yaml';
import { orNull } from '../../../base/or-null.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { hasCondition } from '../../api/objects/object-state.ts';
import { listAt, objectAt, stringAt, stringsAt } from '../../api/objects/read-path.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import { titleOf } from './claim-use.ts';
import { hasProgramOf, hooksHaveTaken, type Neighbourhood } from './one-writer.ts';

/** A larger record is not unpacked, and stops no workload. */
const maxRecordBytes = 32 * 1024 * 1024;
/** A rollback that follows a failure so soon was started by a program, and not by a person. */
const automaticMilliseconds = 30_000;

/** Whether a hook has taken a claim of the workload, and the pod lacks the program of the upgrade. */
export async function awaitsHelm(
  client: ApiClient,
  { workload, pod }: { readonly workload: ApiObject; readonly pod: ApiObject },
  around: Neighbourhood,
): Promise<boolean> {
  for await (const { record, action, hasFailed } of pendingInHelm(client, workload)) {
    const namespace = stringAt(record, 'namespace');
    const read = (text: string): unknown =>
      orNull(() => {
        const object = objectAt(parse(text, { logLevel: 'silent', uniqueKeys: false }));
        const metadata = objectAt(object, 'metadata');
        return { ...object, metadata: { ...metadata, namespace: metadata.namespace || namespace } };
      });
    const hooks = listAt(record, 'hooks').filter(
      (one) => stringsAt(one, 'events').includes(`pre-${action}`) && !hasHelmSeenFail(one, record),
    );
    const { begun = [], later = [] } = Object.groupBy(hooks, (hook) =>
      stringAt(hook, 'last_run', 'phase') === '' ? 'later' : 'begun',
    );
    const inOrder = (some: readonly unknown[]) =>
      some.toSorted(compareHooks).map((hook) => read(stringAt(hook, 'manifest')));
    const tasks = { begun: inOrder(begun), later: hasFailed ? [] : inOrder(later) };
    if (hasFailed) tasks.begun = await withoutFailedJobs(client, tasks.begun);
    if (!hooksHaveTaken(tasks, workload, around)) continue;
    const wanted = stringAt(record, 'manifest')
      .split(/^---$/m)
      .filter((text) => text.includes(workload.kind) && text.includes(workload.metadata.name ?? ''))
      .map(read)
      .find((object) => titleOf(object) === titleOf(workload));
    if (wanted === undefined || !hasProgramOf(wanted, pod)) return true;
  }
  return false;
}

/** Helm may have deleted such a Job. The two texts are those of Helm 3 and 4. */
function hasHelmSeenFail(hook: unknown, record: unknown): boolean {
  return (
    stringAt(hook, 'last_run', 'phase') === 'Failed' &&
    /job (\S+ )?failed: |message: Job Failed/.test(stringAt(record, 'info', 'description'))
  );
}

/** Helm also gives up on a slow hook, which then finishes its migration. Only the Job knows its result. */
async function withoutFailedJobs(client: ApiClient, hooks: readonly unknown[]): Promise<unknown[]> {
  const hasFailed = async (hook: unknown): Promise<boolean> => {
    const [namespace, name] = [stringAt(hook, 'metadata', 'namespace'), stringAt(hook, 'metadata', 'name')];
    if (stringAt(hook, 'kind') !== 'Job') return false;
    // The controllers may list Jobs, but not get one.
    const { items } = await client.list({
      ...resources.jobs,
      namespace,
      fieldSelector: `metadata.name=${name}`,
    });
    return hasCondition(items[0], 'Failed');
  };
  const failed = await Promise.all(hooks.map(hasFailed));
  return hooks.filter((_, index) => !failed[index]);
}

/** Yields the unfinished revisions of the release: the newest, and one that a rollback has overtaken. */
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
    const [newest, previous] = revisions.toSorted((a, b) => +labelOf(b, 'version') - +labelOf(a, 'version'));
    const open = async ({ metadata }: ApiObject) =>
      unpack(await client.find(refIn(resources.secrets, metadata)));
    const hasFailed = labelOf(newest, 'status') === 'failed';
    const [, action] = hasFailed
      ? ['', 'upgrade']
      : (/^pending-(\w+)$/.exec(labelOf(newest, 'status')) ?? []);
    if (action !== undefined) yield { action, hasFailed, record: await open(newest!) };
    if (previous === undefined || !(hasFailed || labelOf(previous, 'status') === 'failed')) continue;
    const record = await open(previous);
    if (overtakesHook(await open(newest!), record)) yield { action: 'upgrade', hasFailed: true, record };
  }
}

/** Whether Helm has rolled back by itself after it gave up on a hook, which may still succeed. */
function overtakesHook(next: unknown, failed: unknown): boolean {
  const began = Date.parse(stringAt(next, 'info', 'last_deployed'));
  return (
    /^(Rollback|Release) /.test(stringAt(next, 'info', 'description')) &&
    listAt(failed, 'hooks').some(
      (hook) =>
        stringAt(hook, 'last_run', 'phase') === 'Failed' &&
        !hasHelmSeenFail(hook, failed) &&
        began - Date.parse(stringAt(hook, 'last_run', 'completed_at')) < automaticMilliseconds,
    )
  );
}

function fluxNamespaceOf(workload: ApiObject): string {
  return stringAt(workload, 'metadata', 'labels', 'helm.toolkit.fluxcd.io/namespace');
}

function unpack(secret: unknown): unknown {
  return orNull(() => {
    const packed = Buffer.from(atob(stringAt(secret, 'data', 'release')), 'base64');
    return JSON.parse(gunzipSync(packed, { maxOutputLength: maxRecordBytes }).toString());
  });
}

function compareHooks(a: unknown, b: unknown): number {
  const [first, second] = [stringAt(a, 'name'), stringAt(b, 'name')];
  return Number(objectAt(a).weight ?? 0) - Number(objectAt(b).weight ?? 0) || (first < second ? -1 : 1);
}
