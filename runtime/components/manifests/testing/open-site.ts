/** A real API server with machines that run `openManifests`. Time passes 200 times faster. */

import { writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { sentencesOf } from '../../../base/problems/problem.ts';
import { type ManifestSource, sourcesSchema } from '../../../config/manifests-schema.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { ApiError } from '../../../kubernetes/api/status.ts';
import type { ApiServer } from '../../../kubernetes/apiserver/http/api-server.ts';
import { openInformers } from '../../../kubernetes/client/machinery/informers.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { openContext } from '../../../kubernetes/client/open-context.ts';
import { namespaceOf, openCluster } from '../../../kubernetes/controllers/testing/open-cluster.ts';
import { until } from '../../../testing/until.ts';
import { systemAnnotation } from '../../nodes/system-facts.ts';
import { openManifests } from '../open-manifests.ts';
import { fetchSource } from '../read/fetch/fetch-source.ts';
import { fastClock } from './fast-clock.ts';
import { noSnapshots, testSite } from './test-site.ts';

export interface TestImage {
  readonly version: string;
  /** The names of the ConfigMaps in the image's manifests. */
  readonly maps: readonly string[];
  readonly sources?: readonly object[];
}

/** @param directory the directory in which the manifests of the images are written */
export async function openSite(t: Test, directory: string) {
  const { client, server: real } = await openCluster(t);
  for (const name of ['default', 'kube-system']) await client.create(resources.namespaces, namespaceOf(name));
  const state = {
    sources: null as readonly ManifestSource[] | null,
    isFull: false,
    fetches: 0,
    log: [] as string[],
  };
  const server: Pick<ApiServer, 'handleAs'> = {
    handleAs: async (user, request) => {
      if (state.isFull && request.method !== 'GET') throw new ApiError('InternalError', 'no space');
      return await real.handleAs(user, request);
    },
  };
  const [clock, log] = [fastClock(200), createLog((line) => void state.log.push(line))];
  /** @param image null for an ordinary Linux machine */
  const openMachine = async (name: string, image: TestImage | null) => {
    const file = path.join(directory, `${name}.json`);
    const items = image?.maps.map((name) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } }));
    if (items !== undefined) writeFileSync(file, JSON.stringify({ items }));
    const stopping = new AbortController();
    const manifests = openManifests({
      signal: stopping.signal,
      server,
      clock,
      log,
      file,
      clusterName: () => 'shop',
      siteOf: (term) => testSite(term),
      snapshots: noSnapshots,
      isImage: image !== null,
      sources: sourcesSchema.parse(image?.sources ?? []),
      clusterSources: () => state.sources,
      fetchSource: (request) => fetchSource(request).finally(() => (state.fetches += 1)),
    });
    t.teardown(() => stopping.abort());
    await client.create(resources.nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name } });
    /** Publishes the facts of the image that the machine runs. */
    const publish = async (version: string, hash: string | null): Promise<void> => {
      const more = { architecture: 'x86_64', target: 'cloud', state: 'good', other: null, problem: null };
      const facts = { name: 'kitchen', version, ...more, source: null, manifests: hash ?? undefined };
      const body = { metadata: { annotations: { [systemAnnotation]: JSON.stringify(facts) } } };
      await client.patch({ ...resources.nodes, namespace: '', name }, { kind: 'merge', body });
    };
    if (image !== null) await publish(image.version, manifests.hash);
    const lead = (): AbortController => {
      const term = new AbortController();
      const dependencies = { clock, random: Math.random, log, signal: term.signal };
      const informers = openInformers({ client, ...dependencies });
      manifests.lead({ ...openContext({ server, ...dependencies }), informers }, server);
      t.teardown(() => term.abort());
      return term;
    };
    const warns = (pattern: RegExp) =>
      until(`status shows ${pattern}`, async () =>
        (await manifests.problems()).map(sentencesOf).some((one) => pattern.test(one)),
      );
    const isQuiet = () =>
      until('status has no warnings', async () => (await manifests.problems()).length === 0);
    return { hash: manifests.hash, lead, publish, warns, isQuiet };
  };
  /** Returns `NAME=VALUE` for the ConfigMaps in the default namespace, or only `NAME`. */
  const maps = async (): Promise<string> => {
    const { items } = await client.list({ ...resources.configMaps, namespace: 'default' });
    return items
      .map((map) => `${map.metadata.name}=${stringAt(map, 'data', 'value')}`.replace(/=$/, ''))
      .join(' ');
  };
  return {
    client,
    state,
    openMachine,
    maps,
    has: (expected: string) => until(`the cluster has ${expected}`, async () => (await maps()) === expected),
    /** Does what `trivet config set manifests.sources` does. */
    set: (...sources: readonly object[]): void => {
      state.sources = sourcesSchema.parse(sources);
    },
    revision: async () => (await client.list({ ...resources.configMaps, namespace: '' })).resourceVersion,
    polled: async (times: number): Promise<void> => {
      const before = state.fetches;
      await until(`${times} polls have ended`, () => state.fetches >= before + times);
    },
  };
}
