/** Asks the database server of a claim what its files cannot show, with the client in its container. */
import { createHash } from 'node:crypto';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { cri } from '../../../kubernetes/node/engine/cri-messages.ts';
import { labelsOfContainer } from '../../../kubernetes/node/pods/labels.ts';
import type { DatabaseQuestion } from '../../release-snapshots.ts';
import { placedUsersOf } from '../claims.ts';
import type { BackupContext } from '../site.ts';
import { requireNode } from '../volumes/open-volume.ts';
import { databaseScripts } from './database-scripts.ts';

const limitSeconds = 15;

/** Null unless a container of the claim is a known server, and lets its own user in. */
export async function askDatabase(
  site: BackupContext,
  { claim, question }: { readonly claim: ApiObject; readonly question: DatabaseQuestion },
) {
  const { engine } = requireNode(site).localPods();
  for (const pod of (await placedUsersOf(site, claim)) as readonly Pod[]) {
    const volumes = pod.spec?.volumes?.filter(
      (one) => one.persistentVolumeClaim?.claimName === claim.metadata.name,
    );
    for (const { name, volumeMounts = [] } of pod.spec?.containers ?? []) {
      const mount = volumeMounts.find(
        (one) => !one.readOnly && volumes?.some((volume) => volume.name === one.name),
      );
      if (mount === undefined) continue;
      const { containers } = await engine.listContainers({
        filter: { labelSelector: labelsOfContainer(pod, name) },
      });
      const containerId = containers.find(({ state }) => state === cri.containerState.running)?.id;
      if (containerId === undefined) continue;
      const cmd = ['sh', '-c', databaseScripts[question], 'sh', mount.mountPath];
      const answer = await engine
        .execSync({ containerId, cmd, timeout: limitSeconds }, { signal: site.signal })
        .catch(() => null);
      if (answer?.exitCode === 0 && answer.stdout.length > 1)
        return createHash('sha256').update(answer.stdout).digest('base64');
    }
  }
  return null;
}
