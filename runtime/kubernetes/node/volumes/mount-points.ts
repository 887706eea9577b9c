/**
 * Creates the mount points for mounts below a ConfigMap, a Secret or a similar volume. The engine cannot
 * create them, because it has already mounted the outer volume read-only. (pkg/volume/util/nested_volumes.go)
 */
import { existsSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Pod, VolumeMount } from '../../api/schemas/generated/types/api-core-v1.ts';
import { showsObjects } from './source-names.ts';
import { makeDirectories } from './write-files.ts';

/** @param sources for each mount of one container, its source on the node */
export function makeMountPoints(
  { spec }: Pod,
  sources: ReadonlyMap<VolumeMount, string>,
  isRemote: (volume: string) => boolean,
): void {
  const ofAgent = new Set((spec?.volumes ?? []).filter(showsObjects).map(({ name }) => name));
  const mounts = [...sources]
    .map(([{ name, mountPath }, source]) => ({ name, source, target: path.resolve('/', mountPath) }))
    .toSorted((a, b) => b.target.length - a.target.length);
  for (const inner of mounts) {
    const outer = mounts.find(({ target }) => inner.target.startsWith(`${target}/`));
    if (outer === undefined || !ofAgent.has(outer.name)) continue;
    const below = path.relative(outer.target, inner.target);
    const point = path.join(outer.source, below);
    if (existsSync(point)) continue;
    const isFile = !isRemote(inner.name) && existsSync(inner.source) && !statSync(inner.source).isDirectory();
    makeDirectories(outer.source, isFile ? path.dirname(below) : below);
    if (isFile) writeFileSync(point, '');
  }
}
