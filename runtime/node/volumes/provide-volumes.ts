/** Creates the directories and files of a pod's volumes. */
import { statSync } from 'node:fs';
import type { Pod, Volume } from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import { ConfigError } from '../container/config-error.ts';
import type { PodSurroundings } from '../container/downward-api.ts';
import { bytesOf } from '../container/resources.ts';
import type { AskHelper } from '../helper.ts';
import type { PodPlaces } from '../pods/places.ts';
import { StartError } from '../pods/start-error.ts';
import { type FileSources, type PlannedFiles, planFiles } from './plan-files.ts';
import { writeFiles } from './write-files.ts';

const forEverybody = 0o777;
const forReaders = 0o755;
/** The maximum size of a volume with secrets. It is in memory, but uses only as much as its files need. */
const secretBytes = 64 * 1024 * 1024;

/** @throws StartError, ConfigError, HelperError */
export async function provideVolumes(
  pod: Pod,
  places: PodPlaces,
  sources: FileSources,
  around: PodSurroundings,
  ask: AskHelper,
): Promise<void> {
  for (const volume of pod.spec?.volumes ?? []) {
    const path = places.volume(volume.name);
    const files = planFiles(pod, volume, sources, around);
    if (files !== null) await provideFiles(pod, volume, path, files, ask);
    else if (volume.emptyDir !== undefined) await provideEmptyDirectory(pod, volume, path, around, ask);
    else if (volume.hostPath !== undefined) {
      const { path: hostPath, type = '' } = volume.hostPath;
      if (type !== '') await ask({ operation: 'checkHostPath', path: hostPath, type });
    } else {
      throw new StartError(
        'CreateContainerConfigError',
        `volume "${volume.name}" has the kind "${kindOf(volume)}", which this version of Trivet does not support`,
      );
    }
  }
}

/**
 * Updates the files in the volumes of a running pod. If one volume fails, the others are still updated.
 * @returns the reasons why volumes were not updated: missing objects or keys
 * @throws HelperError
 */
export async function refreshVolumes(
  pod: Pod,
  places: PodPlaces,
  sources: FileSources,
  around: PodSurroundings,
  ask: AskHelper,
): Promise<readonly string[]> {
  const problems: string[] = [];
  const failures: unknown[] = [];
  for (const volume of pod.spec?.volumes ?? []) {
    try {
      const files = planFiles(pod, volume, sources, around);
      if (files !== null) await provideFiles(pod, volume, places.volume(volume.name), files, ask);
    } catch (error) {
      if (error instanceof ConfigError) problems.push(`volume "${volume.name}": ${error.message}`);
      else failures.push(error);
    }
  }
  if (failures.length > 0) throw failures[0];
  return problems;
}

async function provideFiles(
  { spec }: Pod,
  volume: Volume,
  path: string,
  files: PlannedFiles,
  ask: AskHelper,
): Promise<void> {
  // Keep secrets in memory, so that they are never written to the disk.
  if (hasSecrets(volume)) await mountMemory(ask, path, secretBytes, forReaders);
  else await ask({ operation: 'makeDirectory', path, mode: forReaders });
  const group = spec?.securityContext?.fsGroup;
  await writeFiles(path, files, async (directory) => {
    if (group !== undefined)
      await ask({
        operation: 'shareWithGroup',
        path: directory,
        group: Number(group),
        readOnly: true,
      });
  });
}

async function provideEmptyDirectory(
  { spec }: Pod,
  { emptyDir }: Volume,
  path: string,
  { allocatable }: PodSurroundings,
  ask: AskHelper,
): Promise<void> {
  const { medium = '', sizeLimit } = emptyDir ?? {};
  const sizeBytes = bytesOf(sizeLimit ?? allocatable.memory);
  const group = spec?.securityContext?.fsGroup;
  if (medium === 'Memory') await mountMemory(ask, path, sizeBytes, forEverybody);
  else await ask({ operation: 'makeDirectory', path, mode: forEverybody });
  // Change the group only once, because that is slow for a large volume.
  if (group !== undefined && statSync(path).gid !== Number(group))
    await ask({ operation: 'shareWithGroup', path, group: Number(group) });
}

async function mountMemory(ask: AskHelper, path: string, sizeBytes: number, mode: number): Promise<void> {
  await ask({ operation: 'makeDirectory', path, mode: forReaders });
  await ask({ operation: 'mountTmpfs', path, sizeBytes, mode });
}

function hasSecrets({ secret, projected }: Volume): boolean {
  const sources = projected?.sources ?? [];
  return secret !== undefined || sources.some((one) => (one.secret ?? one.serviceAccountToken) !== undefined);
}

function kindOf({ name: _, ...sources }: Volume): string {
  return Object.keys(sources).find((kind) => sources[kind as keyof typeof sources] !== undefined) ?? 'none';
}
