/**
 * Switches a running local cluster to the next version of its recipe. New images and manifests reach the
 * running nodes. For other changes, the nodes restart with new read-only files and keep their disks, as on a
 * device. They return to the old files if they do not start.
 */

import { existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '../../../runtime/base/message-of.ts';
import {
  imageInventory,
  isAllApplied,
  namespace,
  problemsIn,
} from '../../../runtime/components/manifests/apply/inventory.ts';
import {
  manifestsFile,
  objectsIn,
  readListText,
  recipeOrigin,
} from '../../../runtime/components/manifests/read/manifest-list.ts';
import { describeVerdict } from '../../../runtime/components/manifests/state/describe-verdict.ts';
import { trialStateIn } from '../../../runtime/components/manifests/state/stored-trial.ts';
import { trialRef, verdictsIn } from '../../../runtime/components/manifests/state/verdicts.ts';
import type { Typed } from '../../../runtime/kubernetes/api/objects/object-bytes.ts';
import type { ConfigMap } from '../../../runtime/kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../../runtime/kubernetes/client/object-ref.ts';
import { prepareAddonTrial } from './addon-trial.ts';
import { carryImages, readWantedImages } from './carry-images.ts';
import { type ClusterApi, openClusterApi } from './cluster-api.ts';
import { type ClusterPlan, pathsOf } from './cluster-plan.ts';
import { listAll } from './list-objects.ts';
import { exchangeFiles, planLiveChange } from './live-change.ts';
import type { ControlledCluster } from './local-cluster.ts';
import { stalePodsIn } from './stale-pods.ts';
import { retrying } from './until-ready.ts';

export interface NextVersion {
  /** A directory in the cluster's directory, with the new read-only files. */
  readonly system: string;
  readonly settings: ClusterPlan['settings'];
  readonly limitSeconds: number;
}

const probedPath = '/api/v1/namespaces/default';

/** Like `applyVersion`, but returns null and changes nothing if the nodes must restart. */
export async function applyLive(
  plan: ClusterPlan,
  cluster: ControlledCluster,
  next: NextVersion,
): Promise<readonly string[] | null> {
  const { system, logs } = pathsOf(plan.directory);
  const change = isDeepStrictEqual(plan.settings, next.settings) ? planLiveChange(system, next.system) : null;
  if (change === null) return null;
  const { read, deletePod } = await requireCluster(plan, cluster);
  const names = change.changedNames;
  const off = cluster.endpoints.map(({ name }) => name).filter((name) => !cluster.isOn(name));
  const findStale = async () =>
    stalePodsIn(await listAll(read, { ...resources.pods, namespace: '' }), names).filter(
      ({ node }) => !off.includes(node),
    );
  if ((await findStale()).some(({ isReplaceable }) => !isReplaceable)) return null;
  const wanted = change.earlier.length > 0 ? await readWantedImages(read) : [];
  const retired = exchangeFiles({ system, next: next.system }, change, wanted);
  const retry = retrying(cluster, next.limitSeconds);
  try {
    const stale = (await retry(findStale)).filter(({ isReplaceable }) => isReplaceable);
    await Promise.all(stale.map((pod) => retry(() => deletePod(pod))));
    const notes = await retry(() => requireManifests(path.join(system, manifestsFile), read));
    await retry(async () => {
      const left = (await findStale()).find(({ uid }) => stale.some((one) => one.uid === uid));
      if (left) throw new Error(`the pod ${path.basename(left.path)} with the old image has not ended`);
    });
    rmSync(retired, { recursive: true });
    return [...(stale.length > 0 ? [`Pods replaced for a changed image: ${stale.length}.`] : []), ...notes];
  } catch (cause) {
    const state = `The nodes keep the new images and manifests. The logs are in ${logs}`;
    throw new Error(`${messageOf(cause)}\n${state}`, { cause });
  }
}

/** Returns sentences about the trial of the manifests, and about each object that is not applied yet. */
export async function applyVersion(
  plan: ClusterPlan,
  cluster: ControlledCluster,
  next: NextVersion,
): Promise<readonly string[]> {
  const { system, logs } = pathsOf(plan.directory);
  const { read } = await requireCluster(plan, cluster);
  carryImages(system, next.system, await readWantedImages(read));
  const requireAddons = await prepareAddonTrial(
    plan,
    cluster.endpoints.find(({ name }) => cluster.isOn(name))!,
    next.limitSeconds,
  );
  // The switch keeps running from the first files, so those stay.
  const first = `${system}-first`;
  const previous = existsSync(first) ? mkdtempSync(`${system}-`) : first;
  const exchange = (away: string, from: string) => (): void => {
    renameSync(system, away);
    renameSync(from, system);
  };
  try {
    await cluster.restart(next.settings, exchange(previous, next.system));
    await retrying(cluster, next.limitSeconds)(() => read(probedPath));
    await requireAddons();
    const retry = retrying(cluster, next.limitSeconds);
    const problems = await retry(() => requireManifests(path.join(system, manifestsFile), read));
    if (previous !== first) rmSync(previous, { recursive: true });
    return problems;
  } catch (cause) {
    carryImages(system, previous, []);
    await cluster.restart(plan.settings, exchange(next.system, previous));
    throw new Error(
      `${messageOf(cause)}\nThe nodes start the previous version again. The logs are in ${logs}`,
      { cause },
    );
  }
}

async function requireCluster(plan: ClusterPlan, cluster: ControlledCluster): Promise<ClusterApi> {
  const api = openClusterApi(plan, cluster);
  await api.read(probedPath).catch((error: unknown) => {
    throw new Error(
      `Nothing was changed, because the cluster does not answer (${messageOf(error)}). Switch its nodes on: see "trivet machines".`,
    );
  });
  return api;
}

/** Rejects until the cluster has tried to apply every object of this file. */
async function requireManifests(
  file: string,
  read: (path: string) => Promise<unknown>,
): Promise<readonly string[]> {
  if (objectsIn(readListText(file)).length === 0) return [];
  const readMap = (name: string) =>
    read(`/api/v1/namespaces/${namespace}/configmaps/${name}`) as Promise<Typed<ConfigMap>>;
  const origin = recipeOrigin(file);
  const trial = await readMap(trialRef(imageInventory).name);
  const verdict = verdictsIn(trial).find((one) => one.origin === origin);
  const { phase, release } = trialStateIn(trial)?.trial ?? {};
  const { backupFirst, snapshotFirst, undoData } = release?.rules ?? {};
  const awaitsCopy = phase === 'prepare' && (backupFirst || snapshotFirst || undoData);
  if (verdict && (awaitsCopy || !['trial', 'passed'].includes(verdict.outcome)))
    return [describeVerdict(verdict)];
  const inventory = await readMap(imageInventory);
  const problems = problemsIn(inventory);
  const isNew = (inventory.data?.origin ?? '') === origin;
  if (!isNew || !(isAllApplied(inventory) || problems.length > 0))
    throw new Error('the new manifests are not applied yet');
  return [
    ...problems.map((problem) => `Not applied yet: ${problem}`),
    ...(verdict?.outcome === 'trial'
      ? ['The release is on trial. Follow it with: trivet update status']
      : []),
  ];
}
