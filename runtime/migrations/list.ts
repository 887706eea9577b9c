/** All migrations, each list in the order in which they run, and all obstacles. */
import { editionAsSettings } from './cluster/edition-as-settings.ts';
import type { ClusterMigration, ObjectMigration, Obstacle } from './migration.ts';
import { closeRoutes } from './objects/close-routes.ts';
import { removeCaKeys } from './objects/remove-ca-keys.ts';
import { openRoutes } from './obstacles/open-routes.ts';

export const clusterMigrations: readonly ClusterMigration[] = [
  editionAsSettings,
  // cluster/
];

export const objectMigrations: readonly ObjectMigration[] = [
  // objects/
  closeRoutes,
  removeCaKeys,
];

export const obstacles: readonly Obstacle[] = [
  // obstacles/
  openRoutes,
];
