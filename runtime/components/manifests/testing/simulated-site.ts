/**
 * Runs the real API server, controllers and trials in virtual time, with leaders that can be lost at any
 * write.
 */

import type { Test } from 'tap';
import { pause } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { readAnswer } from '../../../kubernetes/client/answers.ts';
import { openInformers } from '../../../kubernetes/client/machinery/informers.ts';
import type { ResourceName } from '../../../kubernetes/client/object-ref.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { clientAs, masterUser, openContext } from '../../../kubernetes/client/open-context.ts';
import { memberAnnotation } from '../../../kubernetes/controllers/nodes/node-object.ts';
import { runControllers, runWorkloads } from '../../../kubernetes/controllers/testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../../../kubernetes/controllers/testing/virtual-time.ts';
import type { Server } from '../../component.ts';
import { isReady } from '../../problems/application-problems.ts';
import { imageInventory } from '../apply/inventory.ts';
import { methods } from '../methods.ts';
import type { ManifestList } from '../read/manifest-list.ts';
import { readProblems } from '../read/source-status.ts';
import { runManifests } from '../run-manifests.ts';
import { answerAboutReleases } from '../state/requests.ts';
import { trialStateIn } from '../state/stored-trial.ts';
import { trialRef, type Verdict, verdictsIn } from '../state/verdicts.ts';
import type { TrialSite } from '../trial/trial-site.ts';
import { rulesOf } from './releases.ts';
import { SimulatedPods } from './simulated-pods.ts';
import { noSnapshots, testSite } from './test-site.ts';

export const shortRules = { trialSeconds: 40, stableSeconds: 6 };

/** `leader`: the write is stored, but the leader never learns it. `power`: all pods restart too. */
export type Fault = 'leader' | 'power' | null;

/** @param first the objects of version 1, which is healthy or has had its time when this resolves */
export async function simulateSite(t: Test, first: readonly ApiObject[], changes: Partial<TrialSite> = {}) {
  const cluster = await openVirtualCluster(t);
  const { client, server } = cluster;
  const members = () => [{ id: 'one', name: 'node-1', isOnline: true }];
  runControllers(t, cluster, { members });
  runWorkloads(t, cluster, { members });
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const dependencies = { clock, random: Math.random, log: createLog(() => {}) };
  const informers = openInformers({ client, ...dependencies, signal: ending.signal });
  await client.create(resources.nodes, {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'node-1', annotations: { [memberAnnotation]: 'one' } },
  });
  const pods = new SimulatedPods(client);
  const site = {
    client,
    store: cluster.store,
    pods,
    offered: { origin: 'shop 1', version: '1', objects: first } as ManifestList,
    /** The list that a version without trials has left. */
    earlier: null as ManifestList | null,
    /** Asked after each write that changes an object. */
    chooseFault: (): Fault => null,
    isFull: false,
    closedWindow: null as string | null,
    writes: 0,
    /** The origins that were applied, without repetitions in a row. */
    applied: [] as string[],
    term: new AbortController(),
  };
  const versions = new Set<string>();
  const handleAs: Server['handleAs'] = async (user, request) => {
    site.term.signal.throwIfAborted();
    if (site.isFull && request.method !== 'GET') throw new Error('the datastore is full');
    const answer = await server.handleAs(user, request);
    if (request.method === 'GET' || answer.code >= 300 || request.query.has('dryRun')) return answer;
    const version = `${request.path} ${stringAt(readAnswer(answer), 'metadata', 'resourceVersion')}`;
    if (versions.has(version)) return answer;
    versions.add(version);
    site.writes += 1;
    const fault = site.chooseFault();
    if (fault === 'power') pods.restart();
    if (fault !== null) site.term.abort();
    site.term.signal.throwIfAborted();
    return answer;
  };
  const lead = (): Promise<void> => {
    site.term = new AbortController();
    const signal = AbortSignal.any([ending.signal, site.term.signal]);
    const term = { ...openContext({ server, ...dependencies, signal }), informers };
    return runManifests(term, {
      inventory: imageInventory,
      inventories: async () => [imageInventory],
      client: clientAs({ server: { handleAs }, userAgent: `${imageInventory}/1` }, masterUser),
      list: async () => site.offered,
      site: testSite(term, changes),
      closedWindow: () => site.closedWindow,
      restarts: {
        calmSeconds: 10,
        isDisturbed: () => false,
        earlier: async () => site.earlier,
      },
      onApplied: async ({ origin }) => void (site.applied.at(-1) === origin || site.applied.push(origin)),
    });
  };
  const repeat = async (step: () => Promise<void>): Promise<void> => {
    for (; !ending.signal.aborted; await pause(clock, 1_000, ending.signal)) await step();
  };
  const allPods = informers.of(resources.pods).lister;
  const maps = informers.of(resources.configMaps).lister;
  const trial = () => maps.get('kube-system', trialRef(imageInventory).name);
  void repeat(lead);
  void repeat(() => pods.step(allPods.all()).catch(() => {}));
  await until('the first release has a baseline', () => trialStateIn(trial())?.baseline, 200);
  const outcome = (version: number) =>
    verdictsIn(trial()).find(({ origin }) => origin === `shop ${version}`)?.outcome;
  const wait = (seconds: number, end = clock.now() + seconds * 1_000) =>
    until('time passes', () => clock.now() >= end, seconds + 2);
  return Object.assign(site, {
    outcome,
    wait,
    offer: (version: number, objects: readonly ApiObject[], rules: object = {}): void => {
      const all = [...objects, rulesOf({ ...shortRules, ...rules })];
      site.offered = { origin: `shop ${version}`, version: String(version), objects: all };
    },
    /** Also gives the controllers a moment to act on the verdict. */
    reaches: async (version: number, expected: Verdict['outcome'], limitSeconds = 400): Promise<void> => {
      await until(
        `version ${version} is ${expected}`,
        () => outcome(version) === expected || Promise.reject(new Error(stringAt(trial(), 'data', 'state'))),
        limitSeconds,
      );
      await wait(4);
    },
    /** Returns the images of the ready pods. */
    serving: () =>
      allPods
        .all()
        .filter(isReady)
        .map((pod) => pod.spec?.containers?.[0]?.image)
        .sort()
        .join(' '),
    has: async (of: ResourceName, name: string) =>
      (await client.find({ ...of, namespace: 'default', name })) !== null,
    problems: () => readProblems(client),
    ask: (action: string, force = false, confirm = 'shop') =>
      answerAboutReleases(client, methods.parse('update.release', { action, force, confirm }), {
        clock,
        signal: ending.signal,
        clusterName: () => 'shop',
        snapshots: changes.snapshots ?? noSnapshots,
      }),
  });
}
