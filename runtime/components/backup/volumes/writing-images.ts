/** Names the images that write to a claim, in workloads that kubectl or Helm has installed. */
import type { WritingImage } from '../../../cluster/backup/manifest.ts';
import type {
  DaemonSet,
  Deployment,
  StatefulSet,
} from '../../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import type { Resource } from '../../../kubernetes/client/object-ref.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { claimsOf } from '../../../kubernetes/controllers/volumes/plan-protection.ts';
import { usedClaims } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { partOfLabel } from '../../manifest-labels.ts';
import { claimsIn } from '../../manifests/prepare/listed-claims.ts';

const kinds: readonly Resource<Deployment | StatefulSet | DaemonSet>[] = [
  resources.deployments,
  resources.statefulSets,
  resources.daemonSets,
];

/** A workload without replicas counts too, because it may be stopped for a restore. */
export async function readWritingImages(
  client: ApiClient,
  metadata: { readonly namespace: string; readonly name: string },
): Promise<WritingImage[]> {
  const { namespace, name } = metadata;
  const lists = await Promise.all(kinds.map((kind) => client.list({ ...kind, namespace })));
  const images = lists
    .flatMap(({ items }) => items)
    .filter((one) => !one.metadata.labels?.[partOfLabel] && claimsIn([one], usedClaims)(keyOf({ metadata })))
    .flatMap((one) => (one.spec?.template.spec?.containers ?? []).map((container) => container.image ?? ''));
  if (images.length === 0) return [];
  const { items: pods } = await client.list({ ...resources.pods, namespace });
  const digests = new Map(
    pods
      .filter((pod) => claimsOf(pod).includes(name))
      .flatMap(({ spec, status }) =>
        (status?.containerStatuses ?? []).map(
          (one) =>
            [
              spec?.containers.find((each) => each.name === one.name)?.image,
              /sha256:\w+/.exec(one.imageID)?.[0],
            ] as const,
        ),
      ),
  );
  return [...new Set(images)].map((image) => ({ image, digest: digests.get(image) ?? null }));
}
