/**
 * Prefers nodes that have the pod's container images already. An image counts less if few nodes have it, so
 * that the pods of one image do not all run on its first node.
 * (pkg/scheduler/framework/plugins/imagelocality) Pure.
 */
import { best, type Score } from './score.ts';

/** Smaller images are downloaded quickly, so they do not count. Larger ones count as `maxBytes`. */
const minBytes = 23 * 1024 * 1024;
const maxBytes = 1000 * 1024 * 1024;

export const imageLocality: Score = ({ spec }, nodes, cluster) => {
  const containers = [...(spec.initContainers ?? []), ...(spec.containers ?? [])];
  const images = containers
    .map(({ image = '' }) => withTag(image))
    .map((name) => ({ name, part: cluster.nodesWithImage(name) / cluster.nodes.length }))
    .filter(({ part }) => part > 0);
  if (images.length === 0) return null;
  const largest = maxBytes * containers.length;
  return nodes.map(({ facts }) => {
    const bytes = images.reduce((sum, { name, part }) => sum + (facts.images.get(name) ?? 0) * part, 0);
    return (best * (Math.min(Math.max(bytes, minBytes), largest) - minBytes)) / (largest - minBytes);
  });
};

/**
 * Adds the tag `latest` to the name of an image without a tag, because nodes list their images with tags. A
 * colon before the last slash belongs to a port, not to a tag.
 */
function withTag(image: string): string {
  return image.includes(':', image.lastIndexOf('/') + 1) ? image : `${image}:latest`;
}
