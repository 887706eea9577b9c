/** Answers `trivet restore --namespace`: first with the plan, and then by carrying it out. */

import { isDeepStrictEqual } from 'node:util';
import type { AdminResult, ValidParams } from '../../../admin/methods.ts';
import { protocol } from '../../../base/protocol.ts';
import { claimKey } from '../../../cluster/backup/manifest.ts';
import { type PlanItem, planRunningReleases, withoutConsent } from '../../../cluster/backup/restore-plan.ts';
import type { ApiObject, PodObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { controllerOf } from '../../../kubernetes/client/machinery/ownership.ts';
import { hasEnded } from '../../../kubernetes/client/machinery/pod-state.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { referencesOf, titleOf } from '../../manifests/objects/references.ts';
import type { Manifest } from '../../manifests/read/parse/parse-manifests.ts';
import { readAppliedReleases } from '../../manifests/state/applied-releases.ts';
import { refusal } from '../claims.ts';
import type { Caller } from '../replace/replace-volumes.ts';
import { describeFate, findTarget } from '../restore/find-target.ts';
import type { ClaimRestore } from '../restore/restore-claim.ts';
import { type BackupContext, requireQuorum } from '../site.ts';
import { carryOut, type NamespaceRestore } from './carry-out.ts';
import { describeClaim, describeObjects, findRival } from './describe-plan.ts';
import { observeNamespace } from './observe.ts';
import { openSavedFile, openSavedInRepository, type Saved } from './open-saved.ts';
import { isAboutAccess } from './plan-access.ts';
import { type ClaimStep, planClaims, volumeNameOf } from './plan-claims.ts';
import { type ObjectStep, planObjects } from './plan-objects.ts';
import { type Progress, readProgress } from './progress.ts';
import { kindOf, objectKey } from './saved-objects.ts';

type Params = ValidParams<'restore.namespace'>;

export async function restoreNamespace(
  site: BackupContext,
  params: Params,
  call: Caller,
): Promise<AdminResult<'restore.namespace'>> {
  requireQuorum(site);
  if (params.namespace === 'kube-system')
    throw refusal(
      'kube-system has the records of the cluster itself. It comes back only with the whole site.',
    );
  const earlier = await readProgress(site.client, params.namespace);
  const saved = await openSaved(site, params, earlier, call.signal);
  const resumed = earlier?.backup === saved.identity ? earlier : null;
  const restore = await planRestore(site, params, saved, resumed);
  const cluster = site.config().cluster.name;
  const replaces = [...restore.objects, ...restore.claims].some(({ action }) => action === 'replace');
  const unconfirmed =
    replaces && params.confirm !== cluster
      ? `this would replace objects or files that ${params.namespace} has now. To confirm: --confirm ${cluster}`
      : null;
  const answer = {
    ...(saved.id && { id: saved.id }),
    madeAt: saved.madeAt,
    plan: await describe(site, params, restore, resumed !== null),
    folders: restore.claims.flatMap((one) => (needsFiles(one) ? one.source.folder : [])),
    unconfirmed,
    protocol,
  };
  if (params.isPlan) return { ...answer, notes: [] };
  if (unconfirmed !== null) throw refusal(unconfirmed);
  if ('file' in params.source && params.source.file.volumesRoot === undefined && answer.folders.length > 0)
    throw refusal('the PVCs have just changed: try again.');
  return { ...answer, notes: await carryOut(site, restore, call) };
}

function needsFiles(step: ClaimStep): step is Extract<ClaimStep, { source: unknown }> {
  return step.action === 'fill' || step.action === 'replace';
}

async function openSaved(
  site: BackupContext,
  { namespace, source, withoutSecrets, withoutVolumes }: Params,
  earlier: Progress | null,
  signal: AbortSignal,
): Promise<Saved> {
  // A repeated command takes the same backup, even if there is a newer one. A file's digest is longer.
  const begun = earlier?.backup.length === 8 ? earlier.backup : '';
  const saved = await ('file' in source
    ? openSavedFile(site, namespace, source.file)
    : openSavedInRepository(site, namespace, { named: source.repository, id: source.id || begun }, signal));
  if (saved.unreadable > 0 && !withoutSecrets)
    throw refusal(
      `this site cannot read ${saved.unreadable} Secrets of the backup, whose keys need the enrolment secret of its cluster. To restore everything else: --without-secrets`,
    );
  return {
    ...saved,
    objects: saved.objects.filter((one) => !withoutSecrets || kindOf(one) !== 'Secret'),
    manifest: withoutVolumes ? null : saved.manifest,
  };
}

async function planRestore(
  site: BackupContext,
  { namespace, confirm, withAccess, eraseFirst }: Params,
  saved: Saved,
  resumed: Progress | null,
): Promise<NamespaceRestore> {
  const observed = await observeNamespace(site.client, namespace, saved.objects);
  if (observed.present.get(`Namespace ${namespace}`)?.metadata.deletionTimestamp !== undefined)
    throw refusal(`${namespace} is being deleted: try again when it is gone.`);
  const cluster = site.config().cluster.name;
  const isConfirmed = confirm === cluster;
  // An unconfirmed run has only created objects, so a difference now comes from their controllers.
  const mayReplace = isConfirmed || resumed === null || resumed.isConfirmed;
  const steps = {
    objects: planObjects(saved.objects, observed, mayReplace, {
      isRestored: withAccess,
      begun: resumed?.access ?? [],
    }),
    claims: planClaims(saved, saved.manifest, { ...observed, progress: resumed }),
  };
  const rival = findRival(steps, observed);
  if (rival !== null) throw refusal(rival);
  const replaced: ClaimRestore[] = [];
  for (const { source } of steps.claims.filter(needsFiles).filter(({ action }) => action === 'replace')) {
    const facts = { ...(saved.id && { id: saved.id }), madeAt: saved.madeAt, bytes: source.bytes };
    const target = await findTarget(
      site,
      { as: [namespace, source.name], confirm: cluster, eraseFirst },
      facts,
      source,
    );
    replaced.push({ target, source, facts, repository: saved.repository });
  }
  const names = replaced.map(({ target }) => target.name);
  const { items: pods } = await site.client.list({ ...resources.pods, namespace });
  const outdated = [...(resumed?.outdatedPods ?? []), ...findOutdatedPods(steps.objects, pods)];
  const progress = {
    namespace,
    backup: saved.identity,
    isConfirmed: isConfirmed || (resumed?.isConfirmed ?? false),
    volumes: [
      ...(resumed?.volumes ?? []).filter(({ claim }) => !names.includes(claim)),
      ...replaced.map(({ target }) => ({ claim: target.name, volume: volumeNameOf(target.claim) })),
    ],
    access: steps.objects
      .filter((one) => one.action === 'create' && isAboutAccess(one.saved))
      .map((one) => objectKey(one.saved)),
    overwritten: resumed?.overwritten ?? [],
    outdatedPods: [...new Map(outdated.map((pod) => [pod.uid, pod])).values()],
  };
  return { ...steps, saved, observed, progress, replaced };
}

async function describe(
  site: BackupContext,
  { namespace, source }: Params,
  restore: NamespaceRestore,
  isResumed: boolean,
): Promise<readonly PlanItem[]> {
  const { saved, claims, observed, replaced } = restore;
  const running = await readAppliedReleases(site.client);
  const releases = saved.manifest
    ? planRunningReleases(saved.manifest.releases, running, { from: namespace, to: namespace })
    : [];
  return [
    ...(isResumed ? [{ topic: 'note', text: 'this continues an unfinished restore' } as const] : []),
    ...(claims.some(needsFiles) ? releases : releases.map(withoutConsent)),
    ...describeObjects(restore, observed),
    ...describeOutdatedPods(restore.progress.outdatedPods ?? []).map(
      (text): PlanItem => ({ topic: 'note', text }),
    ),
    ...claims.flatMap((step) => describeClaim(step, observed, 'id' in source && source.id !== '')),
    ...replaced.map(
      ({ target }): PlanItem => ({
        topic: 'note',
        text: `${claimKey(target)} exists, and its pods restart.${describeFate(target.plan, target.volume)}`,
      }),
    ),
  ];
}

interface OutdatedPod {
  readonly name: string;
  readonly uid: string;
  /** False if nothing would replace the pod, or if its Job would count a failure. */
  readonly restarts: boolean;
}

/**
 * Finds the pods that have read a Secret or ConfigMap which the restore replaces. With its old password, such
 * a pod could not use the restored database.
 */
export function findOutdatedPods(steps: readonly ObjectStep[], pods: readonly PodObject[]): OutdatedPod[] {
  const changed = new Set(steps.filter(changesValues).map(({ body }) => titleOf(body as Manifest)));
  return pods
    .filter((pod) => !hasEnded(pod))
    .filter((pod) => referencesOf(pod as Manifest).some(({ title }) => changed.has(title)))
    .map((pod) => ({
      name: pod.metadata.name ?? '',
      uid: pod.metadata.uid ?? '',
      restarts: (controllerOf(pod)?.kind ?? 'Job') !== 'Job',
    }));
}

function changesValues({ action, body, present }: ObjectStep): boolean {
  const valuesOf = (object: ApiObject | null) => [object?.data ?? {}, object?.binaryData ?? {}];
  const hasValues = ['Secret', 'ConfigMap'].includes(kindOf(body));
  return action === 'replace' && hasValues && !isDeepStrictEqual(valuesOf(body), valuesOf(present));
}

/** Returns clauses for the plan. */
function describeOutdatedPods(pods: readonly OutdatedPod[]): string[] {
  const fates = [
    [true, 'restart'],
    [false, 'keep the present values until you start them again'],
  ] as const;
  return fates.flatMap(([restarts, fate]) => {
    const names = pods.filter((pod) => pod.restarts === restarts).map(({ name }) => name);
    return names.length === 0
      ? []
      : `these pods use a replaced Secret or ConfigMap, and ${fate}: ${names.join(', ')}`;
  });
}
