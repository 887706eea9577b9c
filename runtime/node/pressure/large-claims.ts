/** Names the claims that fill a node's disk. No eviction frees their space, so a person must act. */
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import type { PersistentVolume, Pod } from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../controllers/client/api-client.ts';
import { resources } from '../../controllers/client/places.ts';
import type { Clock } from '../../controllers/machinery/clock.ts';
import { withApiLimit } from '../api-limit.ts';
import type { TellEvent } from '../events.ts';
import { claimsDirectory } from '../volumes/claim-volumes.ts';
import type { MeasureOptions } from './measure-pods.ts';
import { mebibytes } from './shortage.ts';

export interface LargeClaimsOptions extends MeasureOptions {
  /** A client that may read all PersistentVolumes. */
  readonly volumeReader: Pick<ApiClient, 'find'>;
  /** The pods of this node that have not ended. */
  readonly pods: () => readonly Pod[];
  readonly tell: TellEvent;
  readonly clock: Clock;
}

const maxClaims = 3;

/** Returns a sentence about each of the largest claims, and gives their pods an event. */
export async function reportLargeClaims(
  options: LargeClaimsOptions,
  leastBytes: number,
): Promise<readonly string[]> {
  const directory = claimsDirectory(options.directories.pods);
  const large: { readonly name: string; readonly bytes: number }[] = [];
  for (const name of await readdir(directory).catch(() => [])) {
    const { bytes = 0 } = await options.ask({ operation: 'measure', path: path.join(directory, name) });
    if (bytes >= leastBytes) large.push({ name, bytes });
  }
  const largest = large.toSorted((a, b) => b.bytes - a.bytes).slice(0, maxClaims);
  return await Promise.all(largest.map(({ name, bytes }) => report(options, name, bytes)));
}

async function report(
  { volumeReader, clock, pods, tell }: LargeClaimsOptions,
  name: string,
  bytes: number,
): Promise<string> {
  const reading = volumeReader.find({ ...resources.persistentVolumes, namespace: '', name });
  const volume = (await withApiLimit(clock, reading).catch(() => null)) as PersistentVolume | null;
  const claim = volume?.spec?.claimRef;
  if (claim === undefined) return `The volume ${name} uses ${mebibytes(bytes)}.`;
  const sentence = `The claim ${claim.namespace}/${claim.name} uses ${mebibytes(bytes)}: delete files in it, or the claim.`;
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
