/** Converts the relative paths of a base recipe, so that they are relative to the extending recipe. Pure. */
import path from 'node:path';
import { type RecipeChart, sourceOf } from './charts-schema.ts';
import { composeOptionsOf, type RecipeCompose } from './compose-schema.ts';

type Written = Readonly<Record<string, unknown>>;

/** Fields that contain a path or a list of paths. */
const pathFields = ['certificates', 'keys', 'manifests', 'kustomize', 'ship'];

/** @param to null for absolute paths */
export function relocate(written: Written, from: string, to: string | null): Written {
  return mapPaths(written, (name) => {
    if (path.isAbsolute(name)) return name;
    if (to === null) return path.join(from, name);
    return path.relative(to, path.join(from, name)).replaceAll(path.sep, '/') || '.';
  });
}

/** Replaces each path of a file or folder on this computer. */
export function mapPaths(written: Written, change: (name: string) => string): Written {
  const move = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(move);
    return typeof value !== 'string' || value.includes('-----BEGIN') ? value : change(value);
  };
  const moved = new Map(Object.entries(written));
  for (const field of pathFields) {
    if (moved.has(field)) moved.set(field, move(moved.get(field)));
  }
  // The base recipe has passed the schema.
  if (moved.has('compose'))
    moved.set(
      'compose',
      composeOptionsOf(moved.get('compose') as RecipeCompose, (one) => String(move(one))),
    );
  const moveSources = (files: unknown): unknown => changeEach(files, 'source', move);
  if (moved.has('files')) moved.set('files', moveSources(moved.get('files')));
  const board = moved.get('board') as Written | undefined;
  if (board?.overlays !== undefined) moved.set('board', { ...board, overlays: moveSources(board.overlays) });
  const kernel = moved.get('kernel') as Written | undefined;
  if (kernel?.drivers !== undefined) moved.set('kernel', { ...kernel, drivers: moveSources(kernel.drivers) });
  if (moved.has('registries')) moved.set('registries', changeEach(moved.get('registries'), 'ca', move));
  if (moved.has('images')) {
    const moveFolder = (field: string) => (value: unknown) =>
      typeof value === 'string' ? move(value) : (changeEach([value], field, move) as unknown[])[0];
    const archives = changeEach(moved.get('images'), 'archive', move);
    const projects = changeEach(archives, 'node', moveFolder('source'));
    const images = changeEach(projects, 'build', moveFolder('context'));
    moved.set('images', changeEach(changeEach(images, 'files', moveSources), 'folders', moveSources));
  }
  if (moved.has('charts')) {
    const charts = changeEach(moved.get('charts'), 'values', move) as readonly RecipeChart[];
    moved.set(
      'charts',
      charts.map((one) => (sourceOf(one) === 'path' ? { ...one, chart: move(one.chart) } : one)),
    );
  }
  return Object.fromEntries(moved);
}

/**
 * Changes a field of the maps in a list. Values of other types stay unchanged: the schema will refuse them
 * later.
 */
function changeEach(list: unknown, field: string, change: (value: unknown) => unknown): unknown {
  if (!Array.isArray(list)) return list;
  return list.map((item: unknown) => {
    if (typeof item !== 'object' || item === null || !(field in item)) return item;
    return { ...item, [field]: change((item as Written)[field]) };
  });
}
