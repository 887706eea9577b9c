/** Finds the container to which a request refers. (pkg/registry/core/pod/strategy.go) Pure. */
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ApiError } from '../../api/status.ts';

/**
 * @param wanted the container's name; '' if the request has none
 * @throws ApiError (400)
 */
export function chooseContainer({ metadata, spec }: Pod, wanted: string): string {
  const name = metadata?.name ?? '';
  const namesOf = (list: readonly { readonly name: string }[] = []) => list.map((one) => one.name);
  const containers = namesOf(spec?.containers);
  const inits = namesOf(spec?.initContainers);
  const ephemeral = namesOf(spec?.ephemeralContainers);
  if (wanted !== '') {
    if ([...containers, ...inits, ...ephemeral].includes(wanted)) return wanted;
    throw new ApiError('BadRequest', `container ${wanted} is not valid for pod ${name}`);
  }
  const [first = '', ...more] = containers;
  if (more.length === 0) return first;
  const others = [
    ...(inits.length > 0 ? [` or one of the init containers: [${inits.join(' ')}]`] : []),
    ...(ephemeral.length > 0 ? [` or one of the ephemeral containers: [${ephemeral.join(' ')}]`] : []),
  ];
  throw new ApiError(
    'BadRequest',
    `a container name must be specified for pod ${name}, choose one of: [${containers.join(' ')}]${others.join('')}`,
  );
}
