/**
 * Chooses the default pull policy of a container by the name of its image.
 * (k8s.io/kubernetes/pkg/util/parsers, distribution/reference) Pure.
 */

/**
 * An image reference longer than this is invalid. A valid name has at most 255 characters, a tag 128, and a
 * digest fewer than 200.
 */
const maxReferenceLength = 600;
const maxNameLength = 255;
const component = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*';
const domainPart = '(?:[a-zA-Z0-9]|[a-zA-Z0-9][a-zA-Z0-9-]*[a-zA-Z0-9])';
const domain = `(?:${domainPart}(?:\\.${domainPart})*|\\[[a-fA-F0-9:]+\\])(?::[0-9]+)?`;
const name = new RegExp(`^(?:${domain}/)?${component}(?:/${component})*$`);
const tagPattern = /^\w[\w.-]{0,127}$/;
const digestPattern = /^[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,}$/;

/**
 * Returns the default pull policy. It is `Always` for the tag `latest`, because this tag can later name
 * another image. An image name with neither a tag nor a digest means `latest`.
 */
export function defaultPullPolicy(image: string): 'Always' | 'IfNotPresent' {
  return isLatest(image) ? 'Always' : 'IfNotPresent';
}

/**
 * Whether the tag is `latest`, or there is neither a tag nor a digest. Returns false if the text is not an
 * image name.
 */
function isLatest(image: string): boolean {
  if (image.length > maxReferenceLength) return false;
  const [rest = '', digest = null, ...more] = image.split('@');
  // A colon before the last slash introduces the registry's port, not a tag.
  const colon = rest.indexOf(':', rest.lastIndexOf('/') + 1);
  const [repository, tag] = colon < 0 ? [rest, null] : [rest.slice(0, colon), rest.slice(colon + 1)];
  const isName = more.length === 0 && repository.length <= maxNameLength && name.test(repository);
  if (!isName || (tag !== null && !tagPattern.test(tag))) return false;
  if (digest !== null) return digestPattern.test(digest) && tag === 'latest';
  return tag === null || tag === 'latest';
}
