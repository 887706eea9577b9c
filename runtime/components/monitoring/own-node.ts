/**
 * Tells the cluster whether this node has the addon's programs, and where its metrics are, by labels of its
 * Node.
 */
import { addonImageReference } from '../../base/addon-images.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { perform, removalOf, type Write } from '../../kubernetes/client/writes.ts';
import { readRootImages } from '../../kubernetes/node/engine/root-images.ts';
import { nameLabel, namespace, nodeLabel, noImage, ownName, portLabel } from './names.ts';

/** Returns the value for the label: the start of the image's digest, or `noImage`. */
export function findImage(directory: string): string {
  const image = readRootImages(directory).images.find(
    ({ name }) => name === addonImageReference('monitoring'),
  );
  return image?.config.digest.replace('sha256:', '').slice(0, 12) ?? noImage;
}

/** @param port null if the node's port for metrics is closed */
export async function labelNode(
  client: ApiClient,
  name: string,
  image: string,
  port: string | null,
): Promise<void> {
  const { labels = {} } = (await client.get(refIn(resources.nodes, { name }))).metadata;
  if (labels[nodeLabel] === image && (labels[portLabel] ?? null) === port) return;
  // `trivet install` updates a machine without a restart, so its copy would go on with the old programs.
  if (labels[nodeLabel] !== image) await removeOwnPods(client, name);
  await perform(client, labelWrite(name, image, port));
}

async function removeOwnPods(client: ApiClient, name: string): Promise<void> {
  const { items } = await client.list({
    ...resources.pods,
    namespace,
    fieldSelector: `spec.nodeName=${name}`,
  });
  for (const pod of items)
    if (pod.metadata.labels?.[nameLabel] === ownName) await perform(client, removalOf(resources.pods, pod));
}

export function labelWrite(name: string, image: string | null, port: string | null): Write {
  const body = { metadata: { labels: { [nodeLabel]: image, [portLabel]: port } } };
  return { kind: 'patch', ref: refIn(resources.nodes, { name }), patch: { kind: 'merge', body } };
}
