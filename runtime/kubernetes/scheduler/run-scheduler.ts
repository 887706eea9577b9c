/**
 * The scheduler: gives each new pod a node. It follows the pods and nodes, decides for one pod after the
 * other (`choose-node.ts`), and writes the bindings. (cmd/kube-scheduler)
 */

import { messageOf } from '../../base/message-of.ts';
import type { SchedulerSettings } from '../../config/scheduler-schema.ts';
import type { ApiObject, PodObject } from '../api/objects/object-bytes.ts';
import type { ApiServer } from '../apiserver/http/api-server.ts';
import { type ApiClient, apiClient } from '../client/api-client.ts';
import type { ControllerContext } from '../client/controller-context.ts';
import { type EventText, eventRecorder, type RecordEvent } from '../client/machinery/record-events.ts';
import { keyOf, refIn, resources } from '../client/object-ref.ts';
import { userNamed } from '../client/open-context.ts';
import { isMigration } from '../controllers/writers/one-writer.ts';
import { writerGateOf } from '../controllers/writers/writer-gate.ts';
import { chooseNode, fitsOn } from './choose-node.ts';
import { clusterState } from './cluster/cluster-state.ts';
import { podFacts } from './cluster/pod-facts.ts';
import { explainVolumes } from './explain-volumes.ts';
import { type Followed, followCluster, followDrivers, profileFor, retryWaiting } from './follow-cluster.ts';
import { openNominations } from './preemption/nominations.ts';
import { preempt } from './preemption/preempt.ts';
import { followProfiles } from './profiles/follow-profiles.ts';
import { defaultSettings } from './profiles/read-profiles.ts';
import { claimsToProvision, provisionOn } from './provision-first.ts';
import { waitingReports } from './report-waiting.ts';
import { type AttemptResult, measureScheduler, type SchedulerMeter } from './scheduler-metrics.ts';
import { schedulingLoop } from './scheduling-loop.ts';
import { schedulingQueue } from './scheduling-queue.ts';

const schedulerUser = userNamed('system:kube-scheduler');

/**
 * Runs until `context.signal` aborts.
 * @param settings returns the settings in force, which may change at any time
 */
export function runScheduler(
  context: ControllerContext,
  server: Pick<ApiServer, 'handleAs'>,
  settings: () => SchedulerSettings = () => defaultSettings,
  meter: SchedulerMeter = measureScheduler(),
): void {
  const { clock, log, random, signal, informers } = context;
  const client = apiClient({ server, user: schedulerUser, userAgent: 'kube-scheduler' });
  const recorders = new Map<string, RecordEvent>();
  /** Events name the profile of the pod as their source. */
  const recorderFor = (pod: PodObject): RecordEvent => {
    const component = pod.spec?.schedulerName ?? '';
    const recorder = recorders.get(component) ?? eventRecorder({ client, component, log, clock });
    recorders.set(component, recorder);
    return recorder;
  };
  const tell: RecordEvent = (pod, event) => recorderFor(pod)(pod, event);
  const reports = waitingReports(client, tell, clock);
  const [pods, nodes] = [informers.of(resources.pods), informers.of(resources.nodes)];
  const [services, namespaces] = [informers.of(resources.services), informers.of(resources.namespaces)];
  const [claims, volumes] = [
    informers.of(resources.persistentVolumeClaims),
    informers.of(resources.persistentVolumes),
  ];
  const [classes, csiNodes] = [informers.of(resources.storageClasses), informers.of(resources.csiNodes)];
  const budgets = informers.of(resources.podDisruptionBudgets);
  const drivers = followDrivers(informers, () => {
    queue.wake('claim');
    loop.run();
  });
  const state = clusterState({
    services: services.lister,
    namespaces: namespaces.lister,
    claims: claims.lister,
    volumes: volumes.lister,
    classes: classes.lister,
    csiNodes: csiNodes.lister,
    csi: drivers.objects,
  });
  const nominations = openNominations(state);
  const preemption = { client, clock, state, nominations, pods: pods.lister, budgets: budgets.lister };
  const profiles = followProfiles({ settings, clock, signal, onChange: () => retryWaiting(followed) });
  /** UIDs of pods whose binding the informer has not shown yet. */
  const assumed = new Set<string>();
  /** UIDs of hooks whose claims have no other writer. Helm creates such pods without a controller. */
  const cleared = new Set<string>();
  let hasSynced = false;

  const queue = schedulingQueue({ clock, signal, onReady: () => loop.run() });
  meter.follow(queue, signal);
  const secondsSince = (milliseconds: number): number => (clock.now() - milliseconds) / 1000;
  const work = (): boolean => {
    profiles.refresh();
    const key = hasSynced && drivers.haveSynced() ? queue.take() : null;
    if (key === null) return false;
    try {
      schedule(key);
    } catch (error) {
      // The error is a bug in the scheduler. The other pods must still get their nodes.
      const { stack } = error as Error;
      log.warn({ pod: key, error: stack }, 'the scheduler failed for a pod, and tries again');
      queue.retry(key, null);
    }
    return true;
  };
  const loop = schedulingLoop({ clock, log, signal, work });

  const schedule = (key: string): void => {
    const pod = pods.lister.byKey(key);
    const profile = pod === null ? null : profileFor(profiles, pod);
    // The pod may have been deleted while its binding failed.
    if (pod === null || profile === null) {
      queue.remove(key);
      return;
    }
    if (isMigration(pod) && !cleared.has(pod.metadata.uid ?? '')) return void clearClaims(key, pod);
    const [began, history] = [clock.now(), queue.historyOf(key)];
    const end = (result: AttemptResult): void => {
      meter.attempted(pod.spec?.schedulerName ?? '', result, secondsSince(began));
      if (result === 'scheduled' && history)
        meter.placed(history.failures + 1, secondsSince(history.addedAtMilliseconds));
    };
    const facts = podFacts(pod);
    const choice = nominations.respect(facts, () => chooseNode(facts, state.snapshot, profile, random));
    meter.chose(secondsSince(began));
    if (choice.kind === 'none') {
      end('unschedulable');
      const { refusal, run } = preempt(pod, facts, choice, {
        ...preemption,
        profile,
        tell: recorderFor(pod),
      });
      queue.retry(key, choice.helpedBy);
      const notes = explainVolumes(facts, state.snapshot);
      loop.write(key, async () => {
        await run();
        await reports.report(pod, `${choice.message}${refusal}`, notes);
      });
      return;
    }
    if (!nominations.isEmpty() && !fitsOn(facts, choice.name, state.snapshot, profile)) {
      // The pod will fit on this node only after a nominated pod has started there, for example because of a
      // pod affinity. Try again later.
      end('unschedulable');
      queue.retry(key, null);
      return;
    }
    nominations.remove(facts.uid);
    assumed.add(facts.uid);
    state.putPod(facts, choice.name);
    queue.wake('podPlaced');
    const finish = () =>
      loop.write(key, () => assign(pod, choice.name, explainVolumes(facts, state.snapshot), end));
    const unbound = claimsToProvision(facts, state.snapshot);
    if (unbound.length === 0) return void finish();
    const isWanted = () => assumed.has(facts.uid);
    // This wait does not count as a write, so that a hanging provisioner delays only its own pods.
    provisionOn(choice.name, unbound, {
      client,
      clock,
      signal,
      cluster: state.snapshot,
      claims,
      isWanted,
    }).then(finish, (error: unknown) => {
      end('error');
      const message = `running PreBind plugin "VolumeBinding": binding volumes: ${messageOf(error)}`;
      if (isWanted() && !signal.aborted)
        void tell(pod, { type: 'Warning', reason: 'FailedScheduling', message });
      giveUp(pod);
    });
  };
  const clearClaims = (key: string, pod: PodObject): void => {
    queue.retry(key, null);
    loop.write(key, async () => {
      const wait = await writerGateOf(context).makeWay(pod);
      if (wait === null) cleared.add(pod.metadata.uid ?? '');
      else await reports.report(pod, wait, []);
    });
  };
  const giveUp = (pod: PodObject): void => {
    const { uid = '' } = pod.metadata;
    // If the pod is no longer assumed, the informer has shown its node or its deletion meanwhile.
    if (!assumed.delete(uid)) return;
    state.removePod(uid);
    queue.wake('podRemoved');
    queue.retry(keyOf(pod), null);
  };
  const assign = async (
    pod: PodObject,
    nodeName: string,
    notes: readonly EventText[],
    end: (result: AttemptResult) => void,
  ): Promise<void> => {
    const { name, namespace } = pod.metadata;
    try {
      await bind(client, pod, nodeName);
      end('scheduled');
    } catch (error) {
      end('error');
      giveUp(pod);
      throw error;
    }
    const message = `Successfully assigned ${namespace}/${name} to ${nodeName}`;
    await tell(pod, { type: 'Normal', reason: 'Scheduled', message });
    for (const note of notes) await tell(pod, note);
  };

  const followed: Followed = {
    pods,
    nodes,
    state,
    queue,
    profiles,
    assumed,
    onWaiting: (pod) => {
      // If the status names a node, a scheduler has already made room for the pod there. That scheduler may
      // have run on the previous leader.
      const nodeName = pod.status?.nominatedNodeName ?? '';
      if (nodeName !== '') nominations.put(podFacts(pod), nodeName);
    },
    onGone: (uid) => {
      reports.forget(uid);
      cleared.delete(uid);
      nominations.remove(uid);
    },
  };
  followCluster(followed);
  for (const informer of [claims, volumes, classes, csiNodes]) informer.listen(() => queue.wake('claim'));
  const all = [pods, nodes, services, namespaces, claims, volumes, classes, csiNodes, budgets];
  void Promise.all(all.map(({ synced }) => synced)).then(() => {
    hasSynced = true;
    loop.run();
  });
}

/** @throws ApiError */
async function bind(client: ApiClient, { metadata }: ApiObject, nodeName: string): Promise<void> {
  const { name = '', namespace = '', uid = '' } = metadata;
  await client.post(
    { ...refIn(resources.pods, metadata), subresource: 'binding' },
    {
      kind: 'Binding',
      apiVersion: 'v1',
      // With the UID, the server refuses the binding if the pod was replaced by another pod with the same
      // name.
      metadata: { name, namespace, uid },
      target: { kind: 'Node', name: nodeName },
    },
  );
}
