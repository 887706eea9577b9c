import { imagesDiskOf } from '../../../base/files/disk-records.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { type Leftover, leftoverOf } from '../../controllers/volumes/copy-marks.ts';
import { type Holder, holderOf } from '../../controllers/volumes/find-volume.ts';
import { withApiLimit } from '../api-limit.ts';
import type { NodeContext } from '../context.ts';
import { findVolumeData, listVolumeData } from '../volumes/volume-data.ts';
import { type MeasureOptions, measurePath } from './measure-pods.ts';
import { mebibytes } from './shortage.ts';

export interface LargeClaimsOptions extends MeasureOptions, Pick<NodeContext, 'pods' | 'tell' | 'clock'> {
  /** A client that may read all PersistentVolumes. */
  readonly volumeReader: Pick<ApiClient, 'find'>;
}

const maxClaims = 3;

/** Returns a sentence about each of the largest claims, and gives their pods an event. */
export async function reportLargeClaims(
  options: LargeClaimsOptions,
  minBytes: number,
): Promise<readonly string[]> {
  const large = (await measureClaims(options, minBytes)).toSorted((a, b) => b.bytes - a.bytes);
  return large.slice(0, maxClaims).map((claim) => report(options, claim));
}

export interface ClaimUse {
  readonly volume: string;
  /** Null if there is none, or the API does not answer. */
  readonly holder: Holder | null;
  readonly leftover: Leftover | undefined;
  readonly bytes: number;
}

/** Leaves out disks that hold only volumes, because the node does not need their space. */
export async function measureClaims(
  { directories, ask, volumeReader, clock }: LargeClaimsOptions,
  minBytes = 0,
): Promise<readonly ClaimUse[]> {
  const withClaim = async (name: string, bytes: number): Promise<ClaimUse> => {
    const reading = volumeReader.find({ ...resources.persistentVolumes, namespace: '', name });
    const found = await withApiLimit(clock, reading).catch(() => null);
    return { volume: name, holder: holderOf(found), leftover: leftoverOf(found), bytes };
  };
  const uses: Promise<ClaimUse>[] = [];
  for (const name of listVolumeData(directories.pods, 'claims')) {
    const data = findVolumeData(directories.pods, `claims/${name}`);
    if (data.kind !== 'found' || ![null, imagesDiskOf(directories.pods)].includes(data.disk)) continue;
    const bytes = await measurePath(ask, data.path);
    if (bytes >= minBytes) uses.push(withClaim(name, bytes));
  }
  return await Promise.all(uses);
}

function report({ pods, tell }: LargeClaimsOptions, use: ClaimUse): string {
  const { volume, holder: claim, leftover, bytes } = use;
  if (claim === null || claim.state === 'reserved') return `The volume ${volume} uses ${mebibytes(bytes)}.`;
  const key = `${claim.namespace}/${claim.name}`;
  if (claim.state === 'released')
    return `The released volume ${volume} uses ${mebibytes(bytes)} for files that ${key} no longer has: if you do not need them, use "trivet volumes erase ${volume}".`;
  if (leftover === 'copy')
    return `The copy ${key} uses ${mebibytes(bytes)} until the release or command that makes it has ended.`;
  const sentence = `The PVC ${key} uses ${mebibytes(bytes)}: delete files in it, or the PVC.`;
  for (const pod of pods()) {
    const names = (pod.spec?.volumes ?? []).map((one) =>
      one.ephemeral === undefined
        ? one.persistentVolumeClaim?.claimName
        : `${pod.metadata?.name}-${one.name}`,
    );
    if (pod.metadata?.namespace === claim.namespace && names.includes(claim.name))
      tell(pod, {
        type: 'Warning',
        reason: 'ClaimFillsDisk',
        message: `The node's disk is nearly full. ${sentence}`,
      });
  }
  return sentence;
}
