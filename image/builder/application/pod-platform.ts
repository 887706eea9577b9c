/** Decides whether a pod's operating system and architecture allow it on the machines of an image. Pure. */
import {
  listAt,
  objectAt,
  stringAt,
  stringsAt,
  textEntriesAt,
} from '../../../runtime/kubernetes/api/objects/read-path.ts';

/**
 * Other labels count as matching, because each site can set them.
 * @param spec a pod's spec that has not been validated
 */
export function canRunOn(spec: unknown, architectures: readonly string[]): boolean {
  if (stringAt(spec, 'os', 'name') === 'windows') return false;
  const affinity = objectAt(
    spec,
    'affinity',
    'nodeAffinity',
    'requiredDuringSchedulingIgnoredDuringExecution',
  );
  const terms = listAt(affinity, 'nodeSelectorTerms').map((term) => listAt(term, 'matchExpressions'));
  const selector = textEntriesAt(spec, 'nodeSelector').map(([key, value]) => ({
    key,
    operator: 'In',
    values: [value],
  }));
  return architectures.some((architecture) => {
    const allowAll = (requirements: readonly unknown[]) =>
      requirements.every((one) => allows(one, architecture));
    return allowAll(selector) && (terms.length === 0 || terms.some(allowAll));
  });
}

function allows(requirement: unknown, architecture: string): boolean {
  const label = /^(?:beta\.)?kubernetes\.io\/(os|arch)$/.exec(stringAt(requirement, 'key'))?.[1];
  if (label === undefined) return true;
  const isListed = stringsAt(requirement, 'values').includes(label === 'os' ? 'linux' : architecture);
  return stringAt(requirement, 'operator') !== (isListed ? 'NotIn' : 'In');
}
