/** The parts of the agent that trials need besides the API's objects. */

import { asOperator } from '../../../admin/as-operator.ts';
import { hasDirectCopies } from '../../../base/previous-version.ts';
import type { Problem } from '../../../base/problems/problem.ts';
import { JobThread } from '../../../base/threads/job-thread.ts';
import { faultsOfClaims } from '../../../cluster/backup/manifest.ts';
import type { HttpCheck } from '../../../config/release-schema.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import type { SignLasting } from '../../certificates/lasting-certificate.ts';
import type { ComponentContext, NodeServices } from '../../component.ts';
import { askContacts, recordContacts } from '../../contacts/ask-nodes.ts';
import type { Contacts } from '../../contacts/calls.ts';
import { awaitedImages } from '../../images/system/awaited-images.ts';
import { followHealth, type ReadHealth } from '../../problems/follow-health.ts';
import type { ReleaseSnapshots } from '../../release-snapshots.ts';
import type { Windows } from '../../windows.ts';
import { runChecks } from './http-checks.ts';
import { readLastLines } from './last-lines.ts';

export interface TrialSite {
  readonly clusterId: () => string;
  readonly health: ReadHealth;
  readonly windows: () => Windows;
  /** Returns the machines that are offline, and the outside servers that cannot be reached. */
  readonly absent: () => Promise<readonly string[]>;
  /** Returns a sentence for each of these images that a machine still has to copy. */
  readonly awaitedImages: (images: readonly string[]) => Promise<readonly string[]>;
  /** Rejects unless a backup was made that has all needed claims. */
  readonly backUp: (isNeeded: (claim: string) => boolean) => Promise<void>;
  readonly snapshots: () => Promise<ReleaseSnapshots>;
  /** Whether all members can hand a claim over, and tell of a pod's contacts. */
  readonly guardsData: () => Promise<boolean>;
  /** Makes the nodes record the contacts of new pods, for `recordingMilliseconds`. */
  readonly recordContacts: () => Promise<void>;
  /** Null if the pod's node does not know them. */
  readonly contactsOf: (pod: Pod) => Promise<Contacts | null>;
  readonly isOnline: (node: string) => boolean;
  /** Runs the HTTP checks of a list, and shows their problems in this node's status. */
  readonly check: (inventory: string, checks: readonly HttpCheck[]) => Promise<readonly Problem[]>;
  /** Shows problems of a list in this node's status, without a write to the datastore. */
  readonly show: (inventory: string, problems: readonly Problem[]) => void;
  readonly sign: SignLasting;
  readonly lastLines: (pods: readonly Pod[]) => Promise<string>;
}

/** `problems` returns the checks that have failed on this node, and the problems that `show` got. */
export function openTrialSites(services: ComponentContext) {
  const { server } = services;
  const failed = new Map<string, readonly Problem[]>();
  const shown = new Map<string, readonly Problem[]>();
  const thread = new JobThread<{ signLasting: SignLasting }>({
    title: 'the thread that signs certificates',
    start: () => services.startThread('siteCertificates'),
    restMilliseconds: 10_000,
  });
  const snapshots = () => services.use('volume-backups');
  const of = (term: ControllerContext): TrialSite => {
    // A cluster without manifests does not follow its health.
    let health: ReadHealth | undefined;
    return {
      clusterId: () => services.credentials().clusterId,
      health: () => {
        health ??= followHealth(services, term);
        return health();
      },
      windows: () => services.config().updates,
      absent: async () => {
        const { nodes, problems = [] } = await services.status();
        return [
          ...nodes.filter(({ online }) => !online).map(({ name }) => name),
          ...problems
            .filter(({ code, isOfUplink, isHealth }) => (isOfUplink && !isHealth) || code === 'DeviceMissing')
            .map(({ subject }) => subject),
        ];
      },
      awaitedImages: (images) => awaitedImages(services, images),
      backUp: (isNeeded) => backUp(services, isNeeded),
      snapshots,
      guardsData: async () => hasDirectCopies(await services.status()),
      recordContacts: () => recordContacts(services),
      contactsOf: (pod) => askContacts(services, pod),
      isOnline: services.members.isOnline,
      check: async (inventory, checks) => {
        const problems = await runChecks(server, checks);
        failed.set(inventory, problems);
        return problems;
      },
      show: (inventory, problems) => void shown.set(inventory, problems),
      sign: (order) => thread.run('signLasting', order),
      lastLines: (pods) => readLastLines(server, pods),
    };
  };
  return { of, snapshots, problems: () => [...failed.values(), ...shown.values()].flat() };
}

async function backUp({ config }: NodeServices, isNeeded: (claim: string) => boolean): Promise<void> {
  const caller = { socket: config().admin.socket, operator: 'a release with backupFirst' };
  const { manifest } = await asOperator(caller, (agent) =>
    agent.request('backups.run', {}, { timeoutMilliseconds: 0 }),
  );
  const [fault] = faultsOfClaims(manifest, isNeeded);
  if (fault !== undefined) throw new Error(`The backup is incomplete: ${fault}.`);
}
