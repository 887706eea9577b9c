/** An API server without pods, to which Helm or the manifests bring a chart. It completes all Jobs itself. */

import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import type { Test } from 'tap';
import { realClock } from '../../../../runtime/base/clock.ts';
import { fullVersion } from '../../../../runtime/base/kubernetes-version.ts';
import { createLog } from '../../../../runtime/base/logging/log.ts';
import { signLasting } from '../../../../runtime/components/certificates/lasting-certificate.ts';
import { imageInventory } from '../../../../runtime/components/manifests/apply/inventory.ts';
import { ManifestsKeeper } from '../../../../runtime/components/manifests/apply/manifests-keeper.ts';
import { eventsOf } from '../../../../runtime/components/manifests/objects/annotations.ts';
import { endOf } from '../../../../runtime/components/manifests/plan/job-runs.ts';
import { keyOf } from '../../../../runtime/components/manifests/plan/observe.ts';
import type { ManifestList } from '../../../../runtime/components/manifests/read/manifest-list.ts';
import { openSoloStore } from '../../../../runtime/datastore/testing/solo-store.ts';
import { apiVersionOf } from '../../../../runtime/kubernetes/api/api-version.ts';
import type { ApiObject } from '../../../../runtime/kubernetes/api/objects/object-bytes.ts';
import type { ApiClient } from '../../../../runtime/kubernetes/client/api-client.ts';
import { discoverResources } from '../../../../runtime/kubernetes/client/discover.ts';
import { openInformers } from '../../../../runtime/kubernetes/client/machinery/informers.ts';
import { refIn, resources } from '../../../../runtime/kubernetes/client/object-ref.ts';
import { clientAs, masterUser, openContext } from '../../../../runtime/kubernetes/client/open-context.ts';
import { namespaceOf, openCluster } from '../../../../runtime/kubernetes/controllers/testing/open-cluster.ts';
import { until } from '../../../../runtime/testing/until.ts';

export type Objects = Readonly<Record<string, ApiObject>>;

/** The effects of one version on a site. */
export interface History {
  /** Each Job or Pod among the hooks, in their order, with all objects that the site had while it ran. */
  readonly hooks: { readonly name: string; readonly objects: Objects }[];
  /** The names of the ordinary Jobs that ran, sorted. */
  readonly jobs: readonly string[];
  readonly objects: Objects;
}

const limitSeconds = 300;

export async function openChartSite(t: Test, directory: string) {
  mkdirSync(directory, { recursive: true });
  const { store } = await openSoloStore(t, directory, { compactEvery: 1_000_000 });
  const full = fullVersion;
  const version = { major: '1', minor: full.split('.')[1] ?? '', gitVersion: `v${full}` };
  const { client, server, listener } = await openCluster(t, { store, version });
  for (const name of ['default', 'kube-system']) await client.create(resources.namespaces, namespaceOf(name));
  const env = { PATH: process.env.PATH, HOME: directory, KUBECONFIG: path.join(directory, 'kubeconfig') };
  writeFileSync(env.KUBECONFIG, kubeconfigFor(listener.port), { mode: 0o600 });
  const term = new AbortController();
  t.teardown(() => term.abort());
  const dependencies = {
    clock: realClock,
    random: Math.random,
    log: createLog(() => {}),
    signal: term.signal,
  };
  const context = {
    ...openContext({ server, ...dependencies }),
    informers: openInformers({ client, ...dependencies }),
  };
  const keep = async (list: ManifestList): Promise<void> => {
    // Each version has a new leader, as after the restart of an update.
    const keeper = new ManifestsKeeper(
      context,
      {
        inventory: imageInventory,
        inventories: async () => [imageInventory],
        client: clientAs({ server, userAgent: `${imageInventory}/1` }, masterUser),
      },
      signLasting,
    );
    for (const mode of ['trial', 'proven'] as const)
      await until(
        `${list.origin} is applied`,
        async () => {
          const { isDone, refusals } = await keeper.keep(list, mode);
          return isDone || Promise.reject(new Error(JSON.stringify(refusals)));
        },
        limitSeconds / 2,
      );
  };
  return {
    helm: (words: readonly string[]) =>
      record(client, promisify(execFile)('helm', words, { env, signal: term.signal })),
    apply: (list: ManifestList) => record(client, keep(list)),
  };
}

function kubeconfigFor(port: number): string {
  return JSON.stringify({
    'current-context': 'a',
    contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
    users: [{ name: 'a', user: { token: 'any' } }],
    clusters: [
      { name: 'a', cluster: { server: `https://127.0.0.1:${port}`, 'insecure-skip-tls-verify': true } },
    ],
  });
}

async function record(client: ApiClient, work: Promise<unknown>): Promise<History> {
  const hooks: History['hooks'] = [];
  const jobs: string[] = [];
  let isOver = false;
  void Promise.allSettled([work]).then(() => {
    isOver = true;
  });
  await until(
    'the version is complete',
    async () => {
      const wasOver = isOver;
      for (const [resource, apiVersion, kind] of [
        [resources.jobs, 'batch/v1', 'Job'],
        [resources.pods, 'v1', 'Pod'],
      ] as const)
        for (const task of (await client.list<unknown>({ ...resource, namespace: '' })).items) {
          if (endOf({ ...task, apiVersion, kind }) !== null) continue;
          const { name = '' } = task.metadata;
          const objects = eventsOf(task).length > 0 ? await readAll(client) : null;
          const ref = { ...refIn<unknown>(resource, task.metadata), subresource: 'status' };
          await client.patch(ref, { kind: 'merge', body: { status: successOf(kind) } });
          if (objects === null) jobs.push(name);
          else hooks.push({ name, objects });
        }
      return wasOver;
    },
    limitSeconds,
  );
  await work;
  return { hooks, jobs: jobs.sort(), objects: await readAll(client) };
}

function successOf(kind: 'Job' | 'Pod'): object {
  if (kind === 'Pod') return { phase: 'Succeeded' };
  const now = new Date().toISOString().replace(/\.\d+/, '');
  const conditions = ['SuccessCriteriaMet', 'Complete'].map((type) => ({ type, status: 'True' }));
  return { succeeded: 1, startTime: now, completionTime: now, conditions };
}

async function readAll(client: ApiClient): Promise<Objects> {
  const all: Record<string, ApiObject> = {};
  for (const resource of (await discoverResources(client)).resources) {
    if (!resource.isPreferred || !resource.verbs.includes('watch')) continue;
    for (const item of (await client.list({ ...resource, namespace: '' })).items) {
      const object = { ...item, apiVersion: apiVersionOf(resource), kind: resource.kind };
      all[keyOf(object, object.metadata.namespace ?? '')] = object;
    }
  }
  return all;
}
