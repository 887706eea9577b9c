/**
 * Prefers nodes that have the pod's container images already. An image counts less if few nodes have it.
 * Otherwise all pods with that image would run on the first node that pulled it.
 * (pkg/scheduler/framework/plugins/imagelocality) Pure.
 */
import { best, type Score } from './score.ts';

/**
 * A total image size below `minBytes` does not count, because small images download quickly. The total is
 * capped at `maxBytes` times the number of containers.
 */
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
