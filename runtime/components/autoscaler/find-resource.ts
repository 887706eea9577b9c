/** Finds the resource of an object that an autoscaler names. Any version of its group will do. */
import type { Clock } from '../../base/clock.ts';
import type { CrossVersionObjectReference } from '../../kubernetes/api/schemas/generated/types/api-autoscaling-v2.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { type DiscoveredResource, discoverResources } from '../../kubernetes/client/discover.ts';

/** Rejects with `ApiError`. */
export type FindResource = (reference: CrossVersionObjectReference) => Promise<DiscoveredResource>;

/** Discovery is read again after these times: for a known kind, and for an unknown one. */
const [knownMilliseconds, unknownMilliseconds] = [300_000, 10_000];

export function resourceFinder(client: ApiClient, clock: Clock): FindResource {
  let known: readonly DiscoveredResource[] = [];
  let readMilliseconds = Number.NEGATIVE_INFINITY;
  return async ({ apiVersion = '', kind }) => {
    const [version, group = ''] = apiVersion.split('/').reverse();
    const find = () => {
      const all = known.filter((one) => one.group === group && one.kind === kind);
      return all.find((one) => one.version === version) ?? all[0];
    };
    if (clock.now() - readMilliseconds > (find() ? knownMilliseconds : unknownMilliseconds)) {
      known = (await discoverResources(client)).resources;
      readMilliseconds = clock.now();
    }
    const found = find();
    if (found !== undefined) return found;
    throw new ApiError('BadRequest', `the cluster has no kind "${kind}" with the apiVersion "${apiVersion}"`);
  };
}
