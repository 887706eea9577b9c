/**
 * Asks the PostgreSQL server of a claim for its last commit. Its files cannot show that nothing was written,
 * because the server changes them by itself for minutes after any write.
 */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { cri } from '../../../kubernetes/node/engine/cri-messages.ts';
import { labelsOfContainer } from '../../../kubernetes/node/pods/labels.ts';
import { placedUsersOf } from '../claims.ts';
import type { BackupContext } from '../site.ts';
import { requireNode } from '../volumes/open-volume.ts';

const limitSeconds = 15;

/**
 * `$1` is the claim's folder. A transaction that was rolled back does not count. The variables are those of
 * the usual images, and a server in another container has its directory elsewhere.
 */
const script = `command -v postgres >/dev/null || exit
[ -z "$POSTGRES_PASSWORD" ] || export PGPASSWORD="\${PGPASSWORD:-$POSTGRES_PASSWORD}"
ask() { psql -XAtw -U "\${POSTGRES_USER:-\${PGUSER:-postgres}}" -d postgres -c "$1"; }
files=$(ask 'SHOW data_directory') && [ -f "$files/postmaster.pid" ] || exit
case $files/ in "\${1%/}"/*) ;; *) exit 1 ;; esac
ask "SELECT max(id) FROM txid_snapshot_xmax(txid_current_snapshot()) next,
  generate_series(greatest(3, next - 1000), next - 1) id WHERE txid_status(id) = 'committed'"`;

/** Null unless a container of the claim is such a server, and lets its own user in. */
export async function readLastCommit(site: BackupContext, claim: ApiObject, signal: AbortSignal) {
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
      const cmd = ['sh', '-c', script, 'sh', mount.mountPath];
      const answer = await engine
        .execSync({ containerId, cmd, timeout: limitSeconds }, { signal })
        .catch(() => null);
      const text = answer?.exitCode === 0 ? Buffer.from(answer.stdout).toString().trim() : '';
      if (/^\d+$/.test(text)) return `commit ${text}`;
    }
  }
  return null;
}
