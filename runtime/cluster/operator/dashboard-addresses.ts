/** Tells a cluster behind forwarded ports at which addresses browsers reach its nodes. */
import { addressesName } from '../../admin/dashboard.ts';
import { type ApiAccess, ask, requireSuccess } from './api-request.ts';

/** @param ports the ports on 127.0.0.1, by the names of the nodes. Throws `AccessError`. */
export async function publishDashboardPorts(
  api: ApiAccess,
  ports: ReadonlyMap<string, number>,
): Promise<void> {
  const data = Object.fromEntries([...ports].map(([node, port]) => [node, `127.0.0.1:${port}`]));
  const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: addressesName, data };
  const path = `/api/v1/namespaces/${addressesName.namespace}/configmaps`;
  const created = await ask(api, 'POST', path, body);
  requireSuccess(
    created.status === 409 ? await ask(api, 'PUT', `${path}/${addressesName.name}`, body) : created,
  );
}
