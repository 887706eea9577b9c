/** Sends the supervisor's requests to all nodes that are on, and takes the first successful answer. */
import {
  type ApiAccess,
  ask,
  readFromApi,
  requireSuccess,
} from '../../../runtime/cluster/operator/api-request.ts';
import type { Typed } from '../../../runtime/kubernetes/api/objects/object-bytes.ts';
import type { Listed } from '../../../runtime/kubernetes/client/api-client.ts';
import { pathOf } from '../../../runtime/kubernetes/client/object-ref.ts';
import type { ClusterPlan } from './cluster-plan.ts';
import type { ControlledCluster } from './local-cluster.ts';
import type { StalePod } from './stale-pods.ts';
import { openApi } from './until-ready.ts';

export interface ClusterApi {
  readonly read: (path: string) => Promise<unknown>;
  /** Also succeeds if the pod is gone, or if another pod has its name by now. */
  readonly deletePod: (pod: StalePod) => Promise<void>;
}

export function openClusterApi(plan: ClusterPlan, cluster: ControlledCluster): ClusterApi {
  const opened = new Map<string, ApiAccess>();
  const onAny = <T>(request: (api: ApiAccess) => Promise<T>): Promise<T> => {
    const running = cluster.endpoints.filter(({ name }) => cluster.isOn(name));
    const answers = running.map(async (endpoint) => {
      const api = opened.get(endpoint.name) ?? (await openApi(plan, endpoint));
      opened.set(endpoint.name, api);
      return await request(api);
    });
    return Promise.any(answers).catch((error: AggregateError) =>
      Promise.reject(error.errors[0] ?? new Error('all nodes are off')),
    );
  };
  return {
    read: (path) => onAny((api) => readFromApi(api, path)),
    deletePod: ({ path, uid }) =>
      onAny(async (api) => {
        // Without any grace period, a StatefulSet's new pod could run beside the old one.
        const answer = await ask(api, 'DELETE', path, { gracePeriodSeconds: 1, preconditions: { uid } });
        if (![404, 409].includes(answer.status)) requireSuccess(answer);
      }),
  };
}

/** Lists objects with their types. The items of a built-in kind have no `kind` and no `apiVersion`. */
export async function listAll<Type>(read: (path: string) => Promise<unknown>, of: Listed<Type>) {
  const query = of.labelSelector ? `?labelSelector=${of.labelSelector}` : '';
  const list = (await read(`${pathOf(of, of)}${query}`)) as { items?: readonly Typed<Type>[] } | null;
  return list?.items ?? [];
}
