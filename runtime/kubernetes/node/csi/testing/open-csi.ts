/** CSI on the node `n1`, with a real API server and real sockets, but without containers. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { realClock } from '../../../../base/clock.ts';
import type { AskHelper, HelperRequest } from '../../../../base/helper.ts';
import { createLog } from '../../../../base/logging/log.ts';
import { fakeClock } from '../../../../testing/fake-clock.ts';
import { until } from '../../../../testing/until.ts';
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import type { PersistentVolume, Volume } from '../../../api/schemas/generated/types/api-core-v1.ts';
import { openInformers } from '../../../client/machinery/informers.ts';
import { type ResourceName, resources } from '../../../client/object-ref.ts';
import { namespaceOf, openCluster } from '../../../controllers/testing/open-cluster.ts';
import { watchRegistry } from '../../devices/watch-registry.ts';
import { askPlainHelper } from '../../testing/plain-helper.ts';
import { makeKubeletDirectories } from '../../volumes/kubelet-layout.ts';
import type { VolumeContext } from '../../volumes/volume-context.ts';
import { CsiGate } from '../gate.ts';
import { type DriverFacts, serveDriver } from './serve-driver.ts';

/** @param spec that of the CSIDriver `disk`, whose driver runs */
export async function openCsi(t: Test, spec: object = { attachRequired: false }) {
  const { client: api } = await openCluster(t);
  const root = mkdtempSync(path.join(tmpdir(), 'csi-'));
  const at = (name: string) => path.join(root, name);
  const directories = { pods: at('pods'), logs: at('logs'), kubelet: at('kubelet') };
  const directory = at('kubelet/plugins_registry');
  makeKubeletDirectories(directories.kubelet);
  const [clock, log, mounts, asked] = [
    fakeClock(),
    createLog(() => {}, 'info'),
    new Set<string>(),
    [] as HelperRequest[],
  ];
  const ask: AskHelper = (request) => {
    asked.push(request);
    if (request.operation === 'unmount') mounts.delete(request.path);
    return askPlainHelper(request);
  };
  const create = (of: ResourceName, kind: string, name: string, fields: object, namespace = '') => {
    const apiVersion = path.posix.join(of.group, of.version);
    return api.create(of, { apiVersion, kind, metadata: { name, namespace }, ...fields } as ApiObject);
  };
  await api.create(resources.namespaces, namespaceOf('d'));
  await create(resources.nodes, 'Node', 'n1', {});
  await create(resources.csiDrivers, 'CSIDriver', 'disk', { spec });
  let ending = new AbortController();
  let registrations = 0;
  const startAgent = (): CsiGate => {
    ending.abort();
    ending = new AbortController();
    const { signal } = ending;
    const informers = openInformers({ client: api, clock: realClock, random: Math.random, log, signal });
    const own = new CsiGate({
      nodeName: 'n1',
      api,
      master: api,
      directories,
      ask,
      clock,
      log,
      signal,
      follow: (_, resource) => informers.of(resource),
      recordDirectory: at('csi'),
      markDirectory: at('marks'),
      mountPoints: () => [...mounts],
    });
    watchRegistry({
      directory,
      log,
      signal,
      handlers: {
        CSIPlugin: async (...plugin) => {
          await (await own.open()).register(...plugin);
          registrations += 1;
        },
      },
    });
    return own;
  };
  let gate = startAgent();
  t.teardown(() => {
    ending.abort();
    rmSync(root, { recursive: true, force: true });
  });
  const startDriver = async (facts: DriverFacts = { name: 'disk' }) => {
    const before = registrations;
    const driver = await serveDriver(path.join(directory, `${facts.name}.sock`), mounts, facts);
    t.teardown(driver.close);
    await until('the driver has registered', () => registrations > before);
    return driver;
  };
  /** Lets the node's time pass until the condition holds. */
  const later = <T>(what: string, condition: () => T | Promise<T>) =>
    until(what, async () => (await condition()) || void (await clock.advance(16_000)));
  return {
    api,
    at,
    ask,
    directories,
    clock,
    log,
    mounts,
    asked,
    create,
    startDriver,
    later,
    driver: await startDriver(),
    gate: () => gate,
    restartAgent: () => {
      gate = startAgent();
    },
    provide: async (uid: string, persistent: PersistentVolume | null, volume: Volume = { name: 'data' }) => {
      const metadata = { uid, name: uid, namespace: 'd' };
      const pod = { metadata, spec: { containers: [], securityContext: { fsGroup: 7 } } };
      const context: Partial<VolumeContext> = { pod, api, ask, occasion: 'container', warn: () => {} };
      return await (await gate.open()).provide(context as VolumeContext, volume, persistent);
    },
    /** Returns the error of work that waits in vain. */
    failureOf: (work: Promise<unknown>) => {
      let failure = '';
      work.catch((error: Error) => {
        failure = error.message;
      });
      return later('the work fails', () => failure);
    },
  };
}
