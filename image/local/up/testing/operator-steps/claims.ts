/** The application's side: claims, named `NAMESPACE/NAME`, and pods that write and read records in them. */

import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { imageInventory, isAllApplied } from '../../../../../runtime/components/manifests/apply/inventory.ts';
import {
  manifestsFile,
  recipeOrigin,
} from '../../../../../runtime/components/manifests/read/manifest-list.ts';
import { trialStateIn } from '../../../../../runtime/components/manifests/state/stored-trial.ts';
import { trialRef } from '../../../../../runtime/components/manifests/state/verdicts.ts';
import { rulesOf } from '../../../../../runtime/components/manifests/testing/releases.ts';
import type { ApiObject } from '../../../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { listAt, stringAt } from '../../../../../runtime/kubernetes/api/objects/read-path.ts';
import { claimsOf } from '../../../../../runtime/kubernetes/controllers/volumes/plan-protection.ts';
import { until } from '../../../../../runtime/testing/until.ts';
import { busyboxImage } from '../up-cluster.ts';
import { limitSeconds, type Site } from './site.ts';

export const setNames = ['one', 'two'];
export const claimOfSet = (name: string) => `default/data-${name}-0`;
/** Two namespaces have claims of the same name. */
export const plainClaims = ['a/data', 'b/data', 'a/logs'];

const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Mi' } } };
const volumeMounts = [{ name: 'data', mountPath: '/data' }];
const command = ['sh', '-c', 'trap exit TERM; sleep 9999 & wait'];
const podSpec = {
  automountServiceAccountToken: false,
  terminationGracePeriodSeconds: 1,
  containers: [{ name: 'main', image: busyboxImage, command, volumeMounts }],
};

export function partsOf(claim: string) {
  const [namespace = '', name = ''] = claim.split('/');
  const home = `/api/v1/namespaces/${namespace}`;
  return { namespace, name, home, file: `${home}/persistentvolumeclaims/${name}` };
}

export async function createNamespace({ api }: Site, claim: string): Promise<void> {
  await api('POST', '/api/v1/namespaces', { metadata: { name: partsOf(claim).namespace } });
}

export async function createClaim(site: Site, claim: string): Promise<void> {
  const { home, name } = partsOf(claim);
  await createNamespace(site, claim);
  await site.api('POST', `${home}/persistentvolumeclaims`, { metadata: { name }, spec: claimSpec });
}

export async function deleteClaim(site: Site, claim: string): Promise<void> {
  const { file } = partsOf(claim);
  const uid = (await site.api('DELETE', file))?.metadata.uid;
  await deletePods(site, claim);
  await until(
    `${claim} is deleted`,
    async () => !uid || (await site.api('GET', file))?.metadata.uid !== uid,
    limitSeconds,
  );
}

export async function deletePods(site: Site, claim: string): Promise<void> {
  for (const { metadata } of await podsOf(site, claim))
    await site.api('DELETE', `${partsOf(claim).home}/pods/${metadata.name}`);
}

/** Returns the records that a pod finds in the claim, after it has added one. */
export function readInPod(site: Site, claim: string, added?: string): Promise<readonly string[]> {
  const { namespace, name, home } = partsOf(claim);
  const script = `cd /data; ${added ? `echo ${added} >${added};` : ''} cat record-* 2>/dev/null || true`;
  const attempt = async () => {
    const pod = (await podsOf(site, claim)).find(({ metadata }) => !metadata.deletionTimestamp);
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: name } }];
    if (pod === undefined)
      await site.api('POST', `${home}/pods`, { metadata: { name }, spec: { ...podSpec, volumes } });
    if (stringAt(pod, 'status', 'phase') !== 'Running') throw new Error(JSON.stringify(pod?.status));
    const text = await site.kubectl([
      'exec',
      '-n',
      namespace,
      pod?.metadata.name ?? '',
      '--',
      'sh',
      '-ec',
      script,
    ]);
    return text.split('\n').filter(Boolean);
  };
  return until(`a pod reads ${claim}`, attempt, limitSeconds);
}

async function podsOf({ api }: Site, claim: string): Promise<readonly ApiObject[]> {
  const { home, name } = partsOf(claim);
  return (listAt(await api('GET', `${home}/pods`), 'items') as ApiObject[]).filter((pod) =>
    claimsOf(pod).includes(name),
  );
}

/** The agents read the file at their next start. Each StatefulSet owns its claim. */
export function writeManifests({ paths }: Site, sets: readonly string[]): void {
  const items = sets.map((name) => ({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name },
    spec: {
      selector: { matchLabels: { name } },
      template: { metadata: { labels: { name } }, spec: podSpec },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec }],
    },
  }));
  // Other steps break these workloads on purpose, and the test renames them to see the pruning.
  const rules = rulesOf({
    stableSeconds: 3,
    trialSeconds: 10,
    ignore: setNames.flatMap((name) => [
      `StatefulSet default/${name}`,
      `PersistentVolumeClaim default/data-${name}-0`,
    ]),
  });
  const all = items.length > 0 ? [...items, rules] : [];
  writeFileSync(path.join(paths.system, manifestsFile), JSON.stringify({ items: all }));
}

export async function untilApplied({ api, paths }: Site): Promise<void> {
  const origin = recipeOrigin(path.join(paths.system, manifestsFile));
  await until(
    'the manifests are applied',
    async () => {
      const inventory = await api('GET', `/api/v1/namespaces/kube-system/configmaps/${imageInventory}`);
      const trial = await api(
        'GET',
        `/api/v1/namespaces/kube-system/configmaps/${trialRef(imageInventory).name}`,
      );
      return (
        trialStateIn(trial)?.good.origin === origin &&
        trialStateIn(trial)?.trial === null &&
        inventory !== null &&
        stringAt(inventory, 'data', 'origin') === origin &&
        isAllApplied(inventory)
      );
    },
    limitSeconds,
  );
}
