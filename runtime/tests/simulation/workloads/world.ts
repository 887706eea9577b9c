/**
 * The parts that all participants of a run share: virtual time, random numbers, and the API with its store.
 */

import { type Clock, timeOf } from '../../../base/clock.ts';
import type { StoreClock } from '../../../datastore/clock.ts';
import type { Store } from '../../../datastore/store.ts';
import { openVirtualStore, VirtualCore } from '../../../datastore/testing/virtual-core.ts';
import { readGenerated, typesFile } from '../../../kubernetes/api/schemas/generated-files.ts';
import { Registry } from '../../../kubernetes/api/schemas/registry.ts';
import type { Authorizer } from '../../../kubernetes/apiserver/authorization/authorizer.ts';
import { noAdmission } from '../../../kubernetes/apiserver/handlers/admission.ts';
import { openKinds } from '../../../kubernetes/apiserver/handlers/kinds.ts';
import { type ApiServer, apiServer } from '../../../kubernetes/apiserver/http/api-server.ts';
import { convertStored } from '../../../kubernetes/apiserver/kinds/convert.ts';
import { strategyOf } from '../../../kubernetes/apiserver/kinds/strategies.ts';
import { builtInGroupVersions } from '../../../kubernetes/apiserver/resources/built-in.ts';
import { subresources } from '../../../kubernetes/apiserver/subresources/all.ts';
import { type ApiClient, apiClient } from '../../../kubernetes/client/api-client.ts';
import { masterUser } from '../../../kubernetes/client/open-context.ts';
import type { Random } from '../../../raft/testing/seeded-random.ts';
import { Scheduler } from '../scheduler.ts';

export interface World {
  readonly time: Scheduler;
  readonly random: Random;
  readonly store: Store;
  readonly server: Pick<ApiServer, 'handleAs'>;
  /** A client that has all permissions and is not affected by faults. */
  readonly client: ApiClient;
  /** Marks the run as failed. Only the first failure counts. */
  readonly fail: (rule: string, message: string) => void;
  /** The store's newest revision. */
  readonly revision: () => number;
  readonly serialize: () => Buffer;
  readonly close: () => void;
}

/** The virtual clocks begin at this time. */
const startedMilliseconds = Date.UTC(2026, 0, 1);
const suffixLength = 5;
const suffixAlphabet = 'bcdfghjklmnpqrstvwxz2456789';
const allowAll: Authorizer = () => ({ isAllowed: true, reason: '' });

let registry: Registry | null = null;

/** @param state the stored bytes of an earlier world, or null for an empty store */
export function openWorld(state: Buffer | null, random: Random, fail: World['fail']): World {
  const time = new Scheduler();
  registry ??= new Registry(readGenerated(typesFile).toString());
  const core = new VirtualCore(state, storeClock(time), random);
  const store = openVirtualStore(core, random);
  const kinds = openKinds({
    registry,
    store,
    groupVersions: builtInGroupVersions(),
    strategyOf,
    convert: convertStored,
  });
  const server = apiServer({
    registry,
    store,
    kinds,
    random,
    dependencies: {
      random,
      now: () => timeOf(startedMilliseconds + time.now),
      makeUid: () => makeUid(random),
      makeSuffix: () =>
        Array.from({ length: suffixLength }, () =>
          suffixAlphabet.charAt(Math.floor(random() * suffixAlphabet.length)),
        ).join(''),
    },
    health: [],
    special: subresources,
    documents: () => [],
    version: { major: '1', minor: '36', gitVersion: 'v1.36.4' },
    ownAddress: () => '192.0.2.1:6443',
    around: (asked, run) => run(asked.request),
    onFault: (error) => fail('no crash', `the API server: ${error instanceof Error ? error.stack : error}`),
    access: {
      authenticate: async () => ({ kind: 'user', user: masterUser, audiences: [] }),
      authorizer: async () => allowAll,
      admission: () => noAdmission,
    },
  });
  const client = apiClient({ server, user: masterUser, userAgent: 'simulation/1' });
  return {
    time,
    random,
    store,
    server,
    client,
    fail,
    revision: () => core.newest,
    serialize: () => core.serialize(),
    close: () => core.close(),
  };
}

/**
 * The clock of a participant.
 * @param runs whether the participant still runs. Its timers do not fire after it has ended
 */
export function clockOf({ time }: Pick<World, 'time'>, label: string, runs: () => boolean): Clock {
  return {
    now: () => time.now,
    wallNow: () => startedMilliseconds + time.now,
    after: (milliseconds, run) => time.after(milliseconds, label, () => runs() && run()),
  };
}

function storeClock(time: Scheduler): StoreClock {
  return {
    now: () => time.now,
    after: (milliseconds, callback) => time.after(milliseconds, 'datastore', callback),
    every: (milliseconds, callback) => {
      let cancel = (): void => {};
      const next = (): void => {
        cancel = time.after(milliseconds, 'datastore', () => {
          next();
          callback();
        });
      };
      next();
      return () => cancel();
    },
  };
}

function makeUid(random: Random): string {
  const digits = Array.from({ length: 32 }, () => Math.floor(random() * 16).toString(16)).join('');
  return [0, 8, 12, 16, 20].map((at, index, all) => digits.slice(at, all[index + 1] ?? 32)).join('-');
}
