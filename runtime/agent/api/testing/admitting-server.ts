/** Serves an API with all admission plugins and a real store. */

import type { Test } from 'tap';
import { allowMasters } from '../../../kubernetes/apiserver/authorization/authorizer.ts';
import { createRbacIndex } from '../../../kubernetes/apiserver/authorization/rbac-index.ts';
import { noAdmission } from '../../../kubernetes/apiserver/handlers/admission.ts';
import { realDependencies } from '../../../kubernetes/apiserver/handlers/dependencies.ts';
import { openKinds } from '../../../kubernetes/apiserver/handlers/kinds.ts';
import { registry } from '../../../kubernetes/apiserver/handlers/testing/open-kind.ts';
import type { Access } from '../../../kubernetes/apiserver/http/api-server.ts';
import { openServer } from '../../../kubernetes/apiserver/http/testing/open-server.ts';
import { convertStored } from '../../../kubernetes/apiserver/kinds/convert.ts';
import { strategyOf } from '../../../kubernetes/apiserver/kinds/strategies.ts';
import { builtInGroupVersions } from '../../../kubernetes/apiserver/resources/built-in.ts';
import { subresources } from '../../../kubernetes/apiserver/subresources/all.ts';
import { podConnections } from '../../../kubernetes/node/connections/pod-connections.ts';
import { openApiAdmission } from '../admission.ts';

const me = { name: 'me', uid: '', groups: ['system:masters'], extra: {} };

export async function open(t: Test) {
  let admission: Access['admission'] = () => noAdmission;
  const authorizer = async () => allowMasters;
  const server = await openServer(t, {
    special: subresources,
    connections: podConnections({
      nodeName: () => 'n2',
      local: () => null,
      forward: () => Promise.reject(new Error('there is no other node')),
    }),
    access: {
      authenticate: async () => ({ kind: 'user', user: me, audiences: [] }),
      authorizer,
      admission: (...by) => admission(...by),
    },
  });
  const { store, ask, faults } = server;
  const groupVersions = builtInGroupVersions();
  const kinds = openKinds({ registry, store, groupVersions, strategyOf, convert: convertStored });
  const opened = openApiAdmission({
    registry,
    store,
    kinds,
    dependencies: realDependencies,
    authorizer,
    evictAfterSeconds: () => 30,
    rbac: createRbacIndex(),
    more: [],
  });
  t.teardown(opened.close);
  admission = opened.admission;
  const send = async (method: string, path: string, body?: object) => {
    const headers = { 'content-type': 'application/json' };
    const reply = await ask(method, path, body === undefined ? {} : { body, headers });
    const { warning } = reply.headers;
    return { code: reply.code, object: JSON.parse(reply.text) as Record<string, unknown>, warning };
  };
  return { send, faults };
}

export const named = (kind: string, name: string, more: object = {}, apiVersion = 'v1') => ({
  kind,
  apiVersion,
  metadata: { name },
  ...more,
});
export const pod = (name: string, requests: object = {}) =>
  named('Pod', name, { spec: { containers: [{ name: 'c', image: 'i', resources: { requests } }] } });
