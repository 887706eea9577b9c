/** An API server with a real store and real access rules, and the controllers as they run in a cluster. */
import type { Test } from 'tap';
import { realClock } from '../../../base/clock.ts';
import { usualRanges } from '../../../base/cluster-network.ts';
import { createLog } from '../../../base/logging/log.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { accessHandlers } from '../../apiserver/access/special-handlers.ts';
import type { BoundObjects } from '../../apiserver/authentication/bound-objects.ts';
import { makeKey } from '../../apiserver/authentication/testing/accounts.ts';
import { type Authorizer, allowMasters, anyOf } from '../../apiserver/authorization/authorizer.ts';
import { nodeRole } from '../../apiserver/authorization/default-roles/component-roles.ts';
import { nodeAuthorizer } from '../../apiserver/authorization/node-authorizer.ts';
import { rbacAuthorizer } from '../../apiserver/authorization/rbac.ts';
import { createRbacIndex, type RbacKind, type RbacReader } from '../../apiserver/authorization/rbac-index.ts';
import { noAdmission } from '../../apiserver/handlers/admission.ts';
import type { SpecialHandler } from '../../apiserver/handlers/special.ts';
import type { ApiServerOptions } from '../../apiserver/http/api-server.ts';
import { openServer } from '../../apiserver/http/testing/open-server.ts';
import { mirrorObjects } from '../../apiserver/storage/mirror.ts';
import { subresources } from '../../apiserver/subresources/all.ts';
import { type ApiClient, apiClient } from '../../client/api-client.ts';
import { type ControllersOptions, startControllers } from '../start-controllers.ts';
import { startWorkloads, type WorkloadsOptions } from '../start-workloads.ts';
import { fakeLocks } from './fake-locks.ts';

export const root = {
  name: 'root',
  uid: '',
  extra: {},
  groups: ['system:masters', 'system:authenticated'],
};

/** Opens a server whose access rules come from the roles stored in it. */
export async function openCluster(t: Test, more: Partial<ApiServerOptions> = {}) {
  let authorizer: Promise<Authorizer> | null = null;
  const index = createRbacIndex();
  const currentAuthorizer = () => authorizer ?? Promise.resolve(allowMasters);
  const opened = await openServer(t, {
    ...more,
    special: {
      ...subresources,
      'authorization.k8s.io/subjectaccessreviews': reviewsOf(currentAuthorizer, index),
    },
    access: {
      authenticate: async () => ({ kind: 'user', user: root, audiences: [] }),
      authorizer: currentAuthorizer,
      admission: () => noAdmission,
    },
  });
  const { server, store } = opened;
  const mirrors = ['roles', 'clusterroles', 'rolebindings', 'clusterrolebindings'].map((name) =>
    mirrorObjects(store, `/registry/${name}/`, {
      onPut: index.put,
      onRemove: ({ kind, metadata: { namespace = '', name = '' } }) =>
        index.remove(kind as RbacKind, namespace, name),
    }),
  );
  t.teardown(() => {
    for (const mirror of mirrors) mirror.close();
  });
  authorizer = Promise.all(mirrors.map(({ ready }) => ready)).then(() =>
    anyOf([allowMasters, nodeAuthorizer(() => true, nodeRole.rules), rbacAuthorizer(index)]),
  );
  const client: ApiClient = apiClient({ server, user: root, userAgent: 'test/1' });
  return { ...opened, client };
}

/** Handles access reviews. Token reviews are not supported here. */
function reviewsOf(authorizer: () => Promise<Authorizer>, reader: RbacReader): SpecialHandler {
  const nobody = async (): Promise<never> => Promise.reject(new Error('this test server has no tokens'));
  const none: BoundObjects = { serviceAccount: nobody, pod: nobody, secret: nobody, node: nobody };
  const handlers = accessHandlers({
    authorizer,
    reader,
    tokens: { ownAudiences: [], authenticate: nobody },
    issuer: {
      issuer: '',
      ownAudiences: [],
      objects: none,
      maxSeconds: null,
      key: () => makeKey().signing,
      nowMilliseconds: Date.now,
      makeId: () => '',
    },
  });
  return handlers['authorization.k8s.io/subjectaccessreviews'] as SpecialHandler;
}

export const testService = {
  clusterIp: '10.96.0.1',
  dnsIp: '10.96.0.10',
  port: 6443,
  addresses: ['192.0.2.2', '192.0.2.1'],
};

/** Runs all controllers on one node until the test ends. `warnings` has their log, without debug lines. */
export function runControllers(
  t: Test,
  { server, clock = realClock }: Pick<ControllersOptions, 'server' | 'clock'>,
  more: Partial<ControllersOptions> = {},
) {
  const warnings: string[] = [];
  const controllers = startControllers({
    server,
    clock,
    log: createLog((line) => void (line.includes('debug:') || warnings.push(line)), 'info'),
    identity: 'node-1_a',
    lock: fakeLocks(clock)('node-1_a'),
    kubernetesService: () => testService,
    rootCa: () => 'CA',
    ...more,
  });
  t.teardown(() => controllers.stop());
  return { ...controllers, warnings };
}

/**
 * Runs the controllers of workloads on one node until the test ends. They need the roles that
 * `runControllers` creates.
 */
export function runWorkloads(
  t: Test,
  { server, clock = realClock }: Pick<WorkloadsOptions, 'server' | 'clock'>,
  more: Partial<WorkloadsOptions> = {},
) {
  const warnings: string[] = [];
  const log = createLog((line) => void (line.includes('debug:') || warnings.push(line)), 'info');
  const workloads = startWorkloads({
    server,
    clock,
    log,
    identity: 'node-1_a',
    lock: fakeLocks(clock)('node-1_a'),
    podRange: () => usualRanges.pods,
    ...more,
  });
  t.teardown(() => workloads.stop());
  return { ...workloads, warnings };
}

export function namespaceOf(name: string): ApiObject {
  return { kind: 'Namespace', apiVersion: 'v1', metadata: { name } };
}
