/** Turns the root in a slot into the read-only files of a node. All nodes of a cluster share the result. */
import { copyFile, mkdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { parse } from 'yaml';
import type { VeritySlot } from '../../../../runtime/base/helper.ts';
import { devicePaths, type ImageFacts } from '../../../../runtime/machine/updates/device.ts';
import { SlotBlocks } from '../../../../runtime/machine/updates/repair/slot-blocks.ts';
import { cached, openCache } from '../../../base/cache/cache.ts';
import { run } from '../../../base/process/run.ts';
import { placeText } from '../../../builder/root/place.ts';
import { agentDirectory, type ClusterPlan } from '../cluster-plan.ts';
import { linkTree } from '../node-programs.ts';
import { type NodeContent, placeNodeSystem } from '../node-system.ts';

export const packedFiles = { description: 'version.json', agent: 'agent' } as const;

/** The directories of its images are relative to the archive. */
export interface PackedVersion extends NodeContent {
  readonly facts: ImageFacts;
  readonly configuration: string;
}

export type UnpackedVersion = Awaited<ReturnType<typeof unpackVersion>>;

/** Rejects if a block of the slot is damaged, which would make dm-verity restart a machine. */
export async function unpackVersion(slot: VeritySlot, versions: string) {
  using blocks = new SlotBlocks(slot);
  if (!blocks.damaged().next().done) throw new Error(`${path.basename(slot.data)} is damaged`);
  const system = await cached({ directory: versions }, 'unpacked', slot.rootHash, (output) =>
    unpack(slot.data, output),
  );
  const { facts, configuration } = await readDescription(system);
  return {
    system,
    healthSeconds: facts.health.seconds,
    settings: parse(configuration) as ClusterPlan['settings'],
  };
}

async function unpack(archive: string, system: string): Promise<void> {
  const packed = path.join(system, 'packed');
  await mkdir(packed);
  await run('tar', ['--extract', '--file', archive, '--directory', packed]);
  const version = await readDescription(packed);
  const images = version.images.map((one) => ({ ...one, directory: path.join(packed, one.directory) }));
  await linkTree(path.join(system, agentDirectory), path.join(packed, packedFiles.agent));
  await placeNodeSystem(system, { cache: openCache(), content: { ...version, images } });
  await placeText(system, devicePaths.imageFacts, JSON.stringify(version.facts));
  await copyFile(path.join(packed, packedFiles.description), path.join(system, packedFiles.description));
  await rm(packed, { recursive: true });
}

async function readDescription(directory: string): Promise<PackedVersion> {
  return JSON.parse(await readFile(path.join(directory, packedFiles.description), 'utf8'));
}
