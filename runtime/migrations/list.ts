/** All migrations, each list in the order in which they run, and all obstacles. */

import { editionAsSettings } from './cluster/edition-as-settings.ts';
import { switchKubernetes } from './cluster/kubernetes-version.ts';
import { rewriteTemplates } from './cluster/template-form.ts';
import type { ClusterMigration, ObjectMigration, Obstacle } from './migration.ts';
import { closeRoutes } from './objects/close-routes.ts';
import { removeCaKeys } from './objects/remove-ca-keys.ts';
import { oldKubernetes } from './obstacles/kubernetes-version.ts';
import { openRoutes } from './obstacles/open-routes.ts';
import { uncheckedWorkloads } from './obstacles/unchecked-workloads.ts';

export const clusterMigrations: readonly ClusterMigration[] = [
  editionAsSettings,
  // cluster/
  switchKubernetes,
  rewriteTemplates,
];

export const objectMigrations: readonly ObjectMigration[] = [
  // objects/
  closeRoutes,
  removeCaKeys,
];

export const obstacles: readonly Obstacle[] = [
  // obstacles/
  oldKubernetes,
  uncheckedWorkloads,
  openRoutes,
];
