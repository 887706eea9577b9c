/** A scheduler with a real API server and store. The default roles limit what it may do. */

import type { Test } from 'tap';
import { realClock } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import type { SchedulerSettings } from '../../../config/scheduler-schema.ts';
import { allowMasters, anyOf } from '../../apiserver/authorization/authorizer.ts';
import { defaultBindings, defaultRoles } from '../../apiserver/authorization/default-roles/default-roles.ts';
import { rbacAuthorizer } from '../../apiserver/authorization/rbac.ts';
import { indexOf } from '../../apiserver/authorization/testing/objects.ts';
import { noAdmission } from '../../apiserver/handlers/admission.ts';
import type { ApiServer } from '../../apiserver/http/api-server.ts';
import { openServer } from '../../apiserver/http/testing/open-server.ts';
import { subresources } from '../../apiserver/subresources/all.ts';
import { apiClient } from '../../client/api-client.ts';
import { openInformers } from '../../client/machinery/informers.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, root } from '../../controllers/testing/open-cluster.ts';
import { defaultSettings } from '../profiles/read-profiles.ts';
import { runScheduler } from '../run-scheduler.ts';
import { measureScheduler } from '../scheduler-metrics.ts';

type Server = Pick<ApiServer, 'handleAs'>;

/**
 * Runs the scheduler until the test ends. `warnings` collects the scheduler's log, without debug lines.
 * @param serverOf returns the server that the scheduler uses. It can return one that fails.
 */
export async function openScheduler(t: Test, serverOf: (server: Server) => Server = (server) => server) {
  const rules = anyOf([allowMasters, rbacAuthorizer(indexOf(...defaultRoles, ...defaultBindings))]);
  const { server, faults } = await openServer(t, {
    special: subresources,
    access: {
      authenticate: async () => ({ kind: 'user', user: root, audiences: [] }),
      authorizer: async () => rules,
      admission: () => noAdmission,
    },
  });
  const client = apiClient({ server, user: root, userAgent: 'test/1' });
  await client.create(resources.namespaces, namespaceOf('d'));
  const warnings: string[] = [];
  const log = createLog((line) => void (line.includes('debug:') || warnings.push(line)), 'info');
  const stopping = new AbortController();
  t.teardown(() => stopping.abort());
  const dependencies = { clock: realClock, random: Math.random, log, signal: stopping.signal };
  const informers = openInformers({ client, ...dependencies });
  let settings = defaultSettings;
  const context = { ...dependencies, manager: client, informers, clientOf: () => client };
  const meter = measureScheduler();
  runScheduler(context, serverOf(server), () => settings, meter);
  const setProfiles = (profiles: SchedulerSettings['profiles']): void => {
    settings = { ...settings, profiles };
  };
  return { client, faults, warnings, setProfiles, metrics: meter.metrics };
}
