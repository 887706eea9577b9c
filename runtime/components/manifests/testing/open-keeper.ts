/** A real API server, to which a test applies versions of a list round by round. Jobs succeed at once. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { openSoloStore } from '../../../datastore/testing/solo-store.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { textEntriesAt } from '../../../kubernetes/api/objects/read-path.ts';
import { openInformers } from '../../../kubernetes/client/machinery/informers.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { clientAs, masterUser, openContext } from '../../../kubernetes/client/open-context.ts';
import { namespaceOf, openCluster } from '../../../kubernetes/controllers/testing/open-cluster.ts';
import { signLasting } from '../../certificates/lasting-certificate.ts';
import type { Server } from '../../component.ts';
import { imageInventory } from '../apply/inventory.ts';
import { ManifestsKeeper } from '../apply/manifests-keeper.ts';
import { isFinished } from '../plan/job-runs.ts';
import type { KeepMode } from '../plan/round.ts';
import { fastClock } from './fast-clock.ts';

export const secretRef = (name: string, namespace = 'default') => ({ ...resources.secrets, namespace, name });

const time = '2026-01-01T00:00:00Z';
const conditions = ['SuccessCriteriaMet', 'Complete'].map((type) => ({ type, status: 'True' }));
const success = { status: { conditions, succeeded: 1, startTime: time, completionTime: time } };

export async function openKeeper(t: Test) {
  // `t.testdir` would erase the files of the test, and those of its other sites.
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-keeper-'));
  t.teardown(() => rmSync(directory, { recursive: true, force: true }));
  const { store } = await openSoloStore(t, directory);
  const { client, server } = await openCluster(t, { store });
  for (const name of ['default', 'kube-system']) await client.create(resources.namespaces, namespaceOf(name));
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const dependencies = {
    clock: fastClock(1),
    random: Math.random,
    log: createLog(() => {}),
    signal: ending.signal,
  };
  const context = {
    ...openContext({ server, ...dependencies }),
    informers: openInformers({ client, ...dependencies }),
  };
  /** `beforeWrite` can change the cluster, or reject. */
  const state = { jobs: [] as string[], beforeWrite: async (_path: string): Promise<unknown> => null };
  const handleAs: Server['handleAs'] = async (user, request) => {
    if (request.method !== 'GET') await state.beforeWrite(request.path);
    return await server.handleAs(user, request);
  };
  const own = clientAs({ server: { handleAs }, userAgent: `${imageInventory}/1` }, masterUser);
  const keeper = new ManifestsKeeper({
    ...context,
    inventory: imageInventory,
    inventories: async () => [],
    client: own,
    site: { sign: signLasting },
  });
  const finishJobs = async (): Promise<void> => {
    for (const job of (await client.list({ ...resources.jobs, namespace: '' })).items) {
      if (isFinished(job)) continue;
      const { namespace = '', name = '' } = job.metadata;
      state.jobs.push(name);
      await client.patch(
        { ...resources.jobs, namespace, name, subresource: 'status' },
        { kind: 'merge', body: success },
      );
    }
  };
  return Object.assign(state, {
    client,
    /** Rejects with the refusals if the list cannot be applied. */
    apply: async (version: number, objects: readonly object[], mode: KeepMode = 'proven'): Promise<void> => {
      for (let rounds = 1; ; rounds += 1) {
        const round = await keeper.keep({ origin: `shop ${version}`, objects: objects as ApiObject[] }, mode);
        await finishJobs();
        if (round.isDone) return;
        if (rounds === 10) throw new Error(JSON.stringify(round.refusals));
      }
    },
    secret: async (name: string, namespace?: string): Promise<Record<string, string>> =>
      Object.fromEntries(
        textEntriesAt(await client.find(secretRef(name, namespace)), 'data').map(([key, text]) => [
          key,
          atob(text),
        ]),
      ),
    /** Changes a Secret as an operator would. */
    enter: (name: string, stringData: object) =>
      client.patch(secretRef(name), { kind: 'merge', body: { stringData } }),
  });
}
