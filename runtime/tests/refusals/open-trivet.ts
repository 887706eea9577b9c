/**
 * Serves Trivet's API with the agent's own access rules and admission. As with the judge, no controllers run.
 */

import { X509Certificate } from 'node:crypto';
import type { Test } from 'tap';
import { type ApiAccess, openApiAccess } from '../../agent/api/access.ts';
import { createLog } from '../../base/logging/log.ts';
import { type ApiKeys, makeSigningKey } from '../../cluster/keys/api-keys.ts';
import { makeIdentity } from '../../cluster/testing/make-credentials.ts';
import { configSchema } from '../../config/schema.ts';
import { teamOf } from '../../config/team.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import {
  defaultBindings,
  defaultRoles,
} from '../../kubernetes/apiserver/authorization/default-roles/default-roles.ts';
import { realDependencies } from '../../kubernetes/apiserver/handlers/dependencies.ts';
import { registry } from '../../kubernetes/apiserver/handlers/testing/open-kind.ts';
import { openServer } from '../../kubernetes/apiserver/http/testing/open-server.ts';
import { subresources } from '../../kubernetes/apiserver/subresources/all.ts';
import { podConnections } from '../../kubernetes/node/connections/pod-connections.ts';
import { proxies } from '../../kubernetes/node/connections/proxies.ts';
import { senderFor } from '../../testing/api-sender.ts';
import { makeAdministrator } from './administrator.ts';
import { createObject } from './world.ts';

const unreachable = () => Promise.reject(new ApiError('InternalError', 'this test has no nodes'));
const nodes = { nodeName: () => 'none', local: () => null, forward: unreachable };
const connections = {
  ...podConnections(nodes),
  ...proxies({
    ...nodes,
    addresses: () => [],
    isOnline: () => true,
    identityHeaders: [],
    askAgent: unreachable,
    random: () => 0,
  }),
};

export async function openTrivet(t: Test) {
  const administrator = makeAdministrator();
  const credentials = {
    ...makeIdentity(),
    clusterId: '0',
    certificate: '',
    caCertificate: administrator.cert,
  };
  const keys = { serviceAccounts: [await makeSigningKey()] } as ApiKeys;
  const operatorKey = new X509Certificate(administrator.cert).publicKey.export({
    format: 'der',
    type: 'spki',
  });
  const team = teamOf([{ name: 'ada', key: operatorKey.toString('base64') }]);
  const config = configSchema.shape.api.parse(undefined);
  const { listener, store, faults } = await openServer(t, { connections }, (store, kinds) => {
    const access: ApiAccess = openApiAccess({
      registry,
      store,
      kinds,
      log: createLog(() => {}),
      dependencies: realDependencies,
      credentials: () => credentials,
      keys: () => keys,
      team: () => team,
      nodeName: async () => null,
      evictAfterSeconds: () => 300,
      config: () => config,
      nowMilliseconds: Date.now,
    });
    t.teardown(access.close);
    return { access, special: { ...access.special, ...subresources }, documents: access.issuerDocuments };
  });
  const send = senderFor(listener.port, administrator);
  for (const object of [...defaultRoles, ...defaultBindings])
    if (!object.metadata.namespace) await createObject(send, object, '');
  return { send, store, faults };
}
