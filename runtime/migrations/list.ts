/** All migrations, each list in the order in which they run, and all obstacles. */
import { editionAsSettings } from './cluster/edition-as-settings.ts';
import type { ClusterMigration, ObjectMigration, Obstacle } from './migration.ts';

export const clusterMigrations: readonly ClusterMigration[] = [
  editionAsSettings,
  // cluster/
];

export const objectMigrations: readonly ObjectMigration[] = [
  // objects/
];

export const obstacles: readonly Obstacle[] = [
  // obstacles/
];
