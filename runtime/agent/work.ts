/**
 * The three modes of an agent: running a cluster node, waiting to learn which cluster to join, and pausing
 * while its configuration changes.
 */

import { dispatch } from '../admin/methods.ts';
import type { ClusterStatus } from '../admin/protocol.ts';
import { type AdminCall, AdminRefusal } from '../admin/server.ts';
import { existsSync } from '../base/host/files.ts';
import { clearInterval, setInterval } from '../base/host/time.ts';
import type { Log } from '../base/logging/log.ts';
import { withoutLogs } from '../base/problems/sentences.ts';
import { blankMethods } from '../cluster/backup/methods.ts';
import { findOwners } from '../components/runner/components.ts';
import type { ConfigInForce } from '../config/cluster-settings.ts';
import type { LoadedConfig } from '../config/load.ts';
import { memberFile } from '../config/member-file.ts';
import { realClock } from '../datastore/clock.ts';
import { startEtcdServer } from '../datastore/etcd/server.ts';
import { askStore, ServingCondition } from '../datastore/etcd/serving-condition.ts';
import { type SigningOrder, SigningRefused } from '../kubernetes/controllers/certificates/signer.ts';
import { findOwnRow } from './administration/find-row.ts';
import { ApiPort } from './api/port.ts';
import { CoreClient } from './core/core-client.ts';
import { openExternalStore } from './core/data-store.ts';
import { SiteCheck } from './site-check.ts';
import type { ServiceManager } from './systemd.ts';
import { answerWaiting, explainWaiting, waitingStatus } from './waiting.ts';
import { makeWaitingKey, openWaitingPort } from './waiting-port.ts';

const lookAgainMilliseconds = 5_000;

export interface Work {
  answer(call: AdminCall): Promise<unknown>;
  /** Stops gracefully. */
  stop(): Promise<void>;
  /** Ends everything that still runs after `stop` or an error. */
  close(): Promise<void>;
}

export interface Logging {
  readonly log: Log;
  /** Writes a log line that another thread has already formatted. */
  readonly writeLine: (line: string) => void;
}

export interface NodeEvents {
  /** Returns the status for an operator, in the same form as the administration socket. */
  readonly askStatus: () => Promise<unknown>;
  /** Called after each change of the cluster's settings. */
  readonly onSettings: (config: ConfigInForce) => void;
  /** Called when the node cannot continue. */
  readonly fail: (error: unknown) => void;
  /** Called when the node is a member, and does not need its secret or token any more. */
  readonly onEnrolled: () => void;
  /** If so, API and pods wait until the other members were asked for obstacles, as on a blank node. */
  readonly lacksReplica: boolean;
}

export async function startNode(
  config: ConfigInForce,
  systemd: ServiceManager,
  { log, writeLine }: Logging,
  { askStatus, fail, onEnrolled, onSettings, lacksReplica }: NodeEvents,
): Promise<Work> {
  const isNew = !existsSync(memberFile(config.dataDirectory));
  const store = await openExternalStore(config);
  const core: CoreClient = new CoreClient(config, store, {
    credentials: ({ credentials }) => void check.passed().then(() => api.use(credentials)),
    apiKeys: ({ keys }) => api.takeKeys(keys),
    settings: ({ config: live }) => {
      api.takeConfig(live);
      onSettings(live);
    },
    ranges: ({ ranges }) => api.takeRanges(ranges),
    ready: () => systemd.ready(),
    enrolled: () => onEnrolled(),
    statusText: ({ text }) => systemd.status(text),
    log: ({ line }) => writeLine(line),
    askStatus,
    fatal: ({ message }) => fail(new Error(message)),
  });
  const check = new SiteCheck(config, core.store, log);
  if (!isNew && !lacksReplica) check.pass();
  const serving = new ServingCondition({
    clock: realClock,
    electionMilliseconds: config.datastore.electionMilliseconds,
    probe: () => askStore(core.store),
    hasLeader: async () => (await core.store.status()).leader !== null,
  });
  const api = new ApiPort(config, core.store, log, {
    view: () => core.ask('status', {}),
    status: async () => withoutLogs((await askStatus()) as ClusterStatus),
    readSettings: () => core.ask('settings', { action: 'list' }),
    signCertificate: (order) => signCertificate(core, order),
    createServingRequest: core.createServingRequest,
    serving,
    isNew,
  });
  const etcd = await startEtcdServer({ store: core.store, serving, ...config.datastore.etcdApi }).catch(
    (error: unknown) => {
      fail(error);
      return null;
    },
  );
  return {
    answer: async (call) => {
      const { method, emit, signal } = call;
      const row = findOwnRow(method);
      const ofApi = api.administration.answer(call, row ? [] : await findOwners(method));
      if (ofApi !== null) return await ofApi;
      if (blankMethods.row(method)) {
        const { machineMethods } = await import('../components/backup/restore/machine-methods.ts');
        return await dispatch(machineMethods(config), call);
      }
      const params = row?.namesCaller ? { ...call.params, by: call.key } : call.params;
      const answer = await core.request(method, params, { emit, signal });
      if (method !== 'status') return answer;
      const [status, { refusal }] = [answer as ClusterStatus, check];
      if (refusal !== '') return { ...status, reason: refusal, highAvailability: false, refusal };
      return status.self.state === 'member' ? await api.problems.addTo(status) : status;
    },
    stop: async () => {
      check.close();
      // Close the API first, so that its controllers can still release their lease.
      await api.close();
      await core.stop();
    },
    close: async () => {
      check.close();
      serving.close();
      etcd?.close();
      await api.close();
      await core.close();
    },
  };
}

/** Asks the leader to sign a certificate. This works on every node. */
async function signCertificate(core: CoreClient, order: SigningOrder): Promise<string> {
  const { request, usages, validSeconds } = order;
  try {
    return (await core.ask('certificate', { request, usages, validSeconds })).certificate;
  } catch (error) {
    const isFinal = error instanceof AdminRefusal && error.code === 'refused';
    throw isFinal ? new SigningRefused(error.message) : error;
  }
}

/** @param lookAgain called regularly, because a source of configuration may name the cluster later */
export function startWaiting(
  loaded: LoadedConfig,
  systemd: ServiceManager,
  log: Log,
  lookAgain: () => void,
): Work {
  const looking = setInterval(lookAgain, lookAgainMilliseconds);
  const key = loaded.config.operators.length === 0 ? null : makeWaitingKey();
  const status = (): ClusterStatus => waitingStatus(loaded, key?.fingerprint);
  const port = key === null ? null : openWaitingPort(loaded.config, key, async () => status(), log);
  log.warn(explainWaiting(loaded));
  systemd.status('waits until it knows its cluster');
  systemd.ready();
  return {
    answer: async ({ method }) => (method === 'status' ? status() : answerWaiting(loaded, method)),
    stop: async () => (await port)?.close(),
    close: async () => clearInterval(looking),
  };
}

/** The agent's work while the configuration is being changed: it only answers that it is busy. */
export function pause(loaded: LoadedConfig): Work {
  const reason = 'This machine is just starting with a new configuration: ask again in a moment.';
  return {
    answer: ({ method }) => answerWaiting(loaded, method, reason),
    stop: async () => {},
    close: async () => {},
  };
}
