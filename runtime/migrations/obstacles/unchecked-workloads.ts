/**
 * Finds the workloads that depend on an exemption of versions 0.3.0 to 0.5.0. Those versions skipped several
 * checks and limits for each workload that 0.2.0 had run on the machine, and listed such workloads as files.
 */
import { createHash } from 'node:crypto';
import path from 'node:path';
import { namesIn } from '../../base/files/optional-files.ts';
import type {
  StatefulSet,
  StatefulSetSpec,
} from '../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { CronJob } from '../../kubernetes/api/schemas/generated/types/api-batch-v1.ts';
import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { Obstacle, StoredSite } from '../migration.ts';

interface Workload {
  /** For example `Deployment shop/web`. */
  readonly title: string;
  readonly template: Pod | null;
}

/** The folder of each kind with a template, and the kind that owns its pods. */
const kinds = [
  ['controllers', 'ReplicationController', 'ReplicationController'],
  ['daemonsets', 'DaemonSet', 'DaemonSet'],
  ['statefulsets', 'StatefulSet', 'StatefulSet'],
  ['deployments', 'Deployment', 'ReplicaSet'],
  ['cronjobs', 'CronJob', 'Job'],
] as const;

export const uncheckedWorkloads: Obstacle = async (site) => {
  const exempt = new Set(namesIn(path.join(site.config.dataDirectory, 'pods', 'earlier-workloads')));
  if (exempt.size === 0) return [];
  const { findChanges, readSurroundings } = await import('./exempt-pod.ts');
  const pods = ((await site.objects('/registry/pods/')) as readonly Pod[]).filter(
    ({ status }) => status?.phase !== 'Succeeded' && status?.phase !== 'Failed',
  );
  const podsByKey = Map.groupBy(pods, (pod) => keyOf(pod.metadata?.namespace, ...ownerOf(pod)));
  const [workloads, around] = [await readWorkloads(site), await readSurroundings(site)];
  return [...exempt].sort().flatMap((key) => {
    const own = podsByKey.get(key) ?? [];
    const { title, template } = workloads.get(key) ?? { title: titleOf(own[0]), template: null };
    const others = pods.filter((pod) => !own.includes(pod));
    // Pods come first, because they have the defaults of admission, such as those of a LimitRange.
    const changes = new Set(findChanges(own, template, { ...around, others }));
    if (changes.size === 0) return [];
    return `${title} ran here before Trivet 0.3.0, and the new version ends its exemption from later checks. ${[...changes].join(' ')} Then update again.`;
  });
};

async function readWorkloads({ objects }: StoredSite): Promise<ReadonlyMap<string, Workload>> {
  const workloads = new Map<string, Workload>();
  for (const [folder, kind, ownerKind] of kinds)
    for (const object of (await objects(`/registry/${folder}/`)) as readonly (StatefulSet | CronJob)[]) {
      const { namespace = '', name = '' } = object.metadata ?? {};
      const holder: Partial<Pick<StatefulSetSpec, 'template' | 'volumeClaimTemplates'>> | undefined =
        object.spec && 'jobTemplate' in object.spec ? object.spec.jobTemplate.spec : object.spec;
      const spec = holder?.template?.spec;
      const claims = (holder?.volumeClaimTemplates ?? []).map((one) => {
        const volume = one.metadata?.name ?? '';
        return { name: volume, persistentVolumeClaim: { claimName: `${volume}-${name}-0` } };
      });
      const volumes = [...(spec?.volumes ?? []), ...claims];
      const template = spec ? { metadata: { namespace, name }, spec: { ...spec, volumes } } : null;
      workloads.set(keyOf(namespace, ownerKind, name), { title: `${kind} ${namespace}/${name}`, template });
    }
  return workloads;
}

/**
 * Returns a kind and a name that are the same for all ReplicaSets of a Deployment, and all Jobs of a CronJob.
 */
function ownerOf({ metadata = {} }: Pod): readonly [string, string] {
  const { kind = 'Pod', name = metadata.name ?? '' } =
    metadata.ownerReferences?.find((one) => one.controller) ?? {};
  if (kind === 'Job') return [kind, name.replace(/-\d{8,}$/, '')];
  const suffix = `-${metadata.labels?.['pod-template-hash']}`;
  return [kind, name.endsWith(suffix) ? name.slice(0, -suffix.length) : name];
}

function keyOf(namespace: string | undefined, kind: string, name: string): string {
  return createHash('sha256').update(`${namespace}/${kind}/${name}`).digest('hex');
}

function titleOf(pod: Pod = {}): string {
  const [kind, name] = ownerOf(pod);
  return `${kind} ${pod.metadata?.namespace}/${name}`;
}
