/** Sends the supervisor's requests to all nodes that are on, and takes the first successful answer. */
import {
  type ApiAccess,
  ask,
  readFromApi,
  requireSuccess,
} from '../../../runtime/cluster/operator/api-request.ts';
import type { ClusterPlan } from './cluster-plan.ts';
import type { ControlledCluster } from './local-cluster.ts';
import type { StalePod } from './stale-pods.ts';
import { openApi } from './until-ready.ts';

export type ClusterApi = ReturnType<typeof openClusterApi>;

export function openClusterApi(plan: ClusterPlan, cluster: Pick<ControlledCluster, 'endpoints' | 'isOn'>) {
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
    read: (path: string): Promise<unknown> => onAny((api) => readFromApi(api, path)),
    /** Also succeeds if the pod is gone, or if another pod has its name by now. */
    deletePod: ({ path, uid }: Pick<StalePod, 'path' | 'uid'>) =>
      onAny(async (api) => {
        // Without any grace period, a StatefulSet's new pod could run beside the old one.
        const answer = await ask(api, 'DELETE', path, { gracePeriodSeconds: 1, preconditions: { uid } });
        if (![404, 409].includes(answer.status)) requireSuccess(answer);
      }),
  };
}
