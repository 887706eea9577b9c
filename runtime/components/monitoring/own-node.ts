/** Tells the cluster whether this node has the addon's programs, by a label of its Node. */
import { addonImageReference } from '../../base/addon-images.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { perform, removalOf, type Write } from '../../kubernetes/client/writes.ts';
import { readRootImages } from '../../kubernetes/node/engine/root-images.ts';
import { nameLabel, namespace, nodeLabel, noImage, ownName } from './names.ts';

/** Returns the value for the label: the start of the image's digest, or `noImage`. */
export function findImage(directory: string): string {
  const image = readRootImages(directory).images.find(
    ({ name }) => name === addonImageReference('monitoring'),
  );
  return image?.config.digest.replace('sha256:', '').slice(0, 12) ?? noImage;
}

export async function labelNode(client: ApiClient, name: string, image: string): Promise<void> {
  const before = (await client.get(refIn(resources.nodes, { name }))).metadata.labels?.[nodeLabel];
  if (before === image) return;
  // `trivet install` updates a machine without a restart, so its copy would go on with the old programs.
  const { items } = await client.list({
    ...resources.pods,
    namespace,
    fieldSelector: `spec.nodeName=${name}`,
  });
  for (const pod of items)
    if (pod.metadata.labels?.[nameLabel] === ownName) await perform(client, removalOf(resources.pods, pod));
  await perform(client, labelWrite(name, image));
}

export function labelWrite(name: string, value: string | null): Write {
  const body = { metadata: { labels: { [nodeLabel]: value } } };
  return { kind: 'patch', ref: refIn(resources.nodes, { name }), patch: { kind: 'merge', body } };
}
