/**
 * Tells the cluster about this node's drivers and volumes, in its CSINode and its Node.
 * (pkg/volume/csi/nodeinfomanager)
 */

import { isDeepStrictEqual } from 'node:util';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { CSINodeDriver } from '../../api/schemas/generated/types/api-storage-v1.ts';
import { ApiError } from '../../api/status.ts';
import { resources } from '../../client/object-ref.ts';
import { managedAnnotation, volumeNameOf } from '../../controllers/csi/demands.ts';
import { isOutOfService } from '../../controllers/pods/plan-pod-end.ts';
import { reaches } from '../../controllers/volumes/find-volume.ts';
import { VolumeNotReady } from '../volumes/volume-driver.ts';
import type { Driver } from './driver.ts';
import type { Drivers } from './drivers.ts';
import type { CsiOptions } from './options.ts';
import type { CsiVolume } from './plan-volume.ts';
import type { MountRecords } from './records.ts';

const idsAnnotation = 'csi.volume.kubernetes.io/nodeid';
const maxCount = 2 ** 31 - 1;

/** The controller detaches no volume of this list, and no other node mounts a disk of it. */
export async function reportVolumes({ api, nodeName }: CsiOptions, records: MountRecords): Promise<void> {
  const ref = { ...resources.nodes, namespace: '', name: nodeName };
  const { metadata, status } = await api.get(ref);
  const listed = records.all().filter(({ isListed }) => isListed);
  const volumesInUse = [...new Set(listed.map(volumeNameOf))].sort();
  if (isDeepStrictEqual(volumesInUse, status?.volumesInUse ?? [])) return;
  // With the version, a request that was given up cannot overwrite a later one.
  const body = { metadata: { resourceVersion: metadata.resourceVersion }, status: { volumesInUse } };
  await api.patch({ ...ref, subresource: 'status' }, { kind: 'merge', body });
}

/** Leaves out a driver whose topology cannot become labels, and rejects after reporting the others. */
export async function reportDrivers(options: CsiOptions, drivers: Drivers): Promise<void> {
  const { api, nodeName: name } = options;
  const ref = { ...resources.nodes, namespace: '', name };
  const node = await api.get(ref);
  const stored = await api.find({ ...resources.csiNodes, namespace: '', name });
  const before = stored?.spec?.drivers ?? [];
  const wanted = before.filter((one) => drivers.find(one.name) === null && drivers.isAwaited(one.name));
  const refusals: string[] = [];
  for (const driver of drivers.all()) {
    const refusal = await addLabels(options, driver, node.metadata.labels ?? {});
    if (refusal === null) wanted.push(entryOf(driver));
    else refusals.push(`the topology of ${driver.name} is refused: ${refusal}`);
  }
  wanted.sort((a, b) => (a.name < b.name ? -1 : 1));
  const ids = JSON.stringify(Object.fromEntries(wanted.map((one) => [one.name, one.nodeID])));
  const annotations = { [idsAnnotation]: wanted.length > 0 ? ids : null, [managedAnnotation]: 'true' };
  if (
    Object.entries(annotations).some(([key, value]) => (node.metadata.annotations?.[key] ?? null) !== value)
  )
    await api.patch(ref, { kind: 'merge', body: { metadata: { annotations } } });
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name, uid: node.metadata.uid ?? '' }];
  const body = (list: readonly CSINodeDriver[]) => ({
    metadata: { name, ownerReferences },
    spec: { drivers: list },
  });
  const write = (list: readonly CSINodeDriver[]) =>
    api.patch({ ...resources.csiNodes, namespace: '', name }, { kind: 'merge', body: body(list) });
  const kept = before.filter((old) => wanted.some((one) => textOf(one) === textOf(old)));
  const isSame = kept.length === before.length && kept.length === wanted.length;
  if (stored === null)
    await api.create(resources.csiNodes, {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'CSINode',
      ...body(wanted),
    });
  else if (!isSame || stored.metadata.ownerReferences?.[0]?.uid !== node.metadata.uid)
    await write(wanted).catch(async (error: unknown) => {
      if (!(error instanceof ApiError) || error.reason !== 'Invalid') throw error;
      // Most fields of an entry cannot change, but the entry can be replaced.
      await write(kept);
      await write(wanted);
    });
  if (refusals.length > 0) throw new Error(refusals.join('; '));
}

/** Returns why the node cannot get the driver's labels, or null. */
async function addLabels(
  { api, nodeName: name }: CsiOptions,
  { info }: Driver,
  present: Readonly<Record<string, string>>,
): Promise<string | null> {
  const labels = info.topology?.segments ?? {};
  const others = Object.keys(labels).filter((key) => present[key] !== labels[key]);
  const taken = others.find((key) => present[key] !== undefined);
  if (taken !== undefined)
    return `it says ${taken}=${labels[taken]}, but the Node's label is "${present[taken]}". Remove that label`;
  try {
    const ref = { ...resources.nodes, namespace: '', name };
    if (others.length > 0) await api.patch(ref, { kind: 'merge', body: { metadata: { labels } } });
    return null;
  } catch (error) {
    if (error instanceof ApiError && ['Invalid', 'Forbidden'].includes(error.reason)) return error.message;
    throw error;
  }
}

function entryOf({ name, info: { nodeId, maxVolumes, topology } }: Driver): CSINodeDriver {
  return {
    name,
    nodeID: nodeId,
    topologyKeys: Object.keys(topology?.segments ?? {}).sort(),
    ...(maxVolumes > 0 && { allocatable: { count: Math.min(maxVolumes, maxCount) } }),
  };
}

function textOf({ name, nodeID, topologyKeys, allocatable }: CSINodeDriver): string {
  return JSON.stringify([name, nodeID, topologyKeys ?? [], allocatable?.count]);
}

/**
 * Keeps a disk without attachments from being mounted on two nodes. The scheduler is not enough: a pod has
 * ended, and is replaced, before its node has unmounted the disk.
 * @throws VolumeNotReady
 */
export async function requireFreeDisk({ master, nodeName }: CsiOptions, volume: CsiVolume): Promise<void> {
  for (const node of (await master.list({ ...resources.nodes, namespace: '' })).items) {
    const { name = '', labels = {} } = node.metadata;
    if (name === nodeName || !node.status?.volumesInUse?.includes(volume.uniqueName)) continue;
    // Such a machine has no mounts, and does not correct its list.
    if (isOutOfService(node)) continue;
    // The built-in disks of two machines can have the same handle.
    if (reaches({ name, labels }, volume.persistent as ApiObject))
      throw new VolumeNotReady(
        `the node ${name} has not unmounted this disk yet. If it is lost, switch it off and run "kubectl taint node ${name} node.kubernetes.io/out-of-service:NoExecute"`,
      );
  }
}
