/**
 * The leader's duty to record the cluster's version of Kubernetes, and to refuse writes of outdated members.
 */
import { explainEndedKubernetes, servedKubernetes } from '../../base/kubernetes-version.ts';
import { electionFeature, protocolOfReport } from '../../base/previous-version.ts';
import { decodeCommand } from '../../datastore/state-machine/command-codec.ts';
import type { Operation } from '../../datastore/state-machine/model.ts';
import type { Store } from '../../datastore/store.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { NodeId } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import { addFeatures, readFeatures } from '../members/features.ts';
import { type ReportBook, roleIn } from '../members/reports.ts';
import { readRoster } from '../members/roster.ts';
import { readRanges } from '../network/ranges-record.ts';
import { ownPrefix } from '../own-records.ts';
import { requiredProtocol } from '../previous-records.ts';
import { kubernetesKey, storeKubernetesVersion } from './version-record.ts';

interface Options {
  readonly context: MemberContext;
  readonly book: ReportBook;
  /** The datastore with the objects of the Kubernetes API. */
  readonly objects: Store;
}

const closedPrefixes = ['/registry/', `${ownPrefix}leaders/`];

export class KubernetesDuty {
  readonly #options: Options;

  constructor(options: Options) {
    this.#options = options;
  }

  warnings(): readonly string[] {
    const { api } = this.#options.context.settings.now;
    return [(api.enabled && explainEndedKubernetes(api.version)) || []].flat();
  }

  /** Throws `StoreError`. */
  async run(): Promise<void> {
    const { context, objects } = this.#options;
    const { view } = context.replica.machine;
    if (readRanges(view).services !== null) await this.#allowElections();
    // A restored cluster has the record, but no features.
    const record = Buffer.from(view.get(kubernetesKey)?.value ?? []).toString();
    if (record === servedKubernetes) await storeKubernetesVersion(context, objects);
  }

  /** Gives a cluster without objects its release, before its API starts. Throws `StoreError`. */
  async begin(): Promise<void> {
    await this.#allowElections();
    await storeKubernetesVersion(this.#options.context, this.#options.objects);
  }

  /** Throws `RpcError` with the codes of the datastore, which every member understands. */
  checkWrite(from: NodeId, command: Uint8Array): void {
    const { context, book } = this.#options;
    const report = book.get(from)?.report;
    if (report !== undefined && protocolOfReport(report) >= requiredProtocol(context.replica.machine.view))
      return;
    // A new leader has no reports yet, but an outdated member gets no seat.
    if (report === undefined && roleIn(context.replica.status().configuration, from) !== 'spare') return;
    const name = readRoster(context.replica.machine.view).find(({ id }) => id === from)?.name ?? from;
    if (mayOutdatedWrite(command, name)) return;
    if (report === undefined) throw new RpcError('notLeader', `The leader has no report of ${name} yet.`);
    throw new RpcError(
      'invalid',
      `${name} runs a version of Trivet that is too old to write objects of Kubernetes: update it, or ask another machine.`,
    );
  }

  async #allowElections(): Promise<void> {
    const { context } = this.#options;
    if (!readFeatures(context.replica.machine.view).includes(electionFeature))
      await addFeatures(context, [electionFeature]);
  }
}

/**
 * Decides what a member may write if its protocol is too old (`base/protocol.ts`). It would drop new fields
 * of objects, and as the leader of controllers it would stop them. It may write only its own Node, because it
 * takes part in updates through that object.
 */
export function mayOutdatedWrite(command: Uint8Array, nodeName: string): boolean {
  const body = decodeCommand(command)?.body;
  const own = [`/registry/minions/${nodeName}`, `/registry/leases/kube-node-lease/${nodeName}`];
  const isAllowed = (one: Operation): boolean => {
    if (one.operation === 'range') return true;
    if (one.operation === 'transaction') return [...one.success, ...one.failure].every(isAllowed);
    const key = Buffer.from(one.key).toString('latin1');
    return own.includes(key) || !closedPrefixes.some((prefix) => key.startsWith(prefix));
  };
  return body?.kind !== 'transaction' || [...body.success, ...body.failure].every(isAllowed);
}
