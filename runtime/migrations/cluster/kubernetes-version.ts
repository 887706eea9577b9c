/**
 * Switches the data of a cluster that served Kubernetes 1.32, or never started its API, to 1.36. The objects
 * stay as they are, because an update may keep the errors of a stored object.
 */
import path from 'node:path';
import { rmSync } from '../../base/host/files.ts';
import { storeKubernetesVersion } from '../../cluster/kubernetes-version/version-record.ts';
import type { ClusterMigration } from '../migration.ts';
import { savedReleaseFile } from '../obstacles/kubernetes-version.ts';

export const switchKubernetes: ClusterMigration = {
  name: 'kubernetes-1.36',
  protocol: 2,
  run: async ({ member, objects }) => {
    await storeKubernetesVersion(member, objects);
    // If this machine later holds no data, the file would make the obstacle take it for one of a 1.32 site.
    rmSync(path.join(member.settings.now.dataDirectory, savedReleaseFile), { force: true });
  },
};
