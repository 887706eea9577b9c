/** Keeps the kernel's rules in step with the NetworkPolicies, and holds new pods back until they are. */
import { pause } from '../../../base/clock.ts';
import { HelperError } from '../../../base/helper.ts';
import { messageOf } from '../../../base/message-of.ts';
import { within, withTimeLimit } from '../../../base/within.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { openWorkQueue, type WorkQueue } from '../../client/machinery/work-queue.ts';
import type { NetworkContext } from '../context.ts';
import type { WriteRules } from '../kept-tables.ts';
import { networkPolicies, type ObserverOptions, PolicyObserver } from './observe-policies.ts';
import { identityOf, linkOf, type Sandbox } from './peers.ts';
import { isolates, planPolicies } from './plan-policies.ts';
import { changesText, deletion, noRules, type Ruleset, table } from './ruleset.ts';

export interface PoliciesOptions
  extends ObserverOptions,
    Pick<NetworkContext, 'ask' | 'tables' | 'clock' | 'log'> {
  /** A client that may list NetworkPolicies. */
  readonly api: Pick<ApiClient, 'list'>;
  readonly quorum: { readonly isLost: boolean };
}

/** A failed write is repeated at least this often. */
const retryMilliseconds = 10_000;
/** Changes are collected for this long, so that a rollout does not cause a plan for each pod. */
const collectMilliseconds = 50;
/** A new pod waits this long for its rules. Then its start fails, and is tried again later. */
const admitMilliseconds = 30_000;
/** If the API is silent for this long, a new pod starts with the policies that the node knows. */
const apiMilliseconds = 5_000;

export class Policies {
  readonly #options: PoliciesOptions;
  readonly #observer: PolicyObserver;
  readonly #table: PolicyTable;
  readonly #queue: WorkQueue;
  /** Each gets the result of the next write: the links that its rules cover. */
  readonly #waiting: ((links: Promise<readonly string[]>) => void)[] = [];
  #problem = '';

  /** Runs until the signal aborts. The rules then stay in the kernel. */
  constructor(options: PoliciesOptions) {
    const { tables, clock, log, signal } = options;
    this.#options = options;
    this.#table = new PolicyTable(
      tables.keep('policies', () => {
        this.#table.forget();
        this.#queue.add('write');
      }),
    );
    this.#queue = openWorkQueue({
      clock,
      signal,
      workers: 1,
      maxRetryMilliseconds: retryMilliseconds,
      work: () => this.#work(),
      onFailure: (_key, error) => {
        if (this.#problem === '')
          log.warn({ error: messageOf(error) }, 'the rules for NetworkPolicies could not be written');
        this.#problem = messageOf(error).replace(/\n.*/s, '');
      },
    });
    this.#observer = new PolicyObserver(options, () => this.#queue.addAfter('write', collectMilliseconds));
    this.#queue.add('write');
  }

  /** Returns full sentences for `trivet status`. */
  warnings(): readonly string[] {
    if (this.#problem === '') return [];
    return [
      `This node cannot update its rules for NetworkPolicies (${this.#problem}). Its previous rules stay, and new pods that a policy selects wait. If this lasts, restart the machine.`,
    ];
  }

  /**
   * Call this before the first container of a sandbox starts.
   * @throws Error if a policy may select the pod, and is not in force
   */
  async admit(sandbox: Sandbox): Promise<void> {
    const pod = identityOf(sandbox.pod);
    this.#observer.expireSandboxes();
    await this.#catchUp(pod.namespace);
    if (!this.#hasPolicies()) return;
    const whyLate = () => new Error(`no result after ${admitMilliseconds / 1000} s`);
    await withTimeLimit(this.#options.clock, admitMilliseconds, this.#cover(sandbox), whyLate).catch(
      (error: unknown) => {
        if (this.#observer.policies.lister.all().some((policy) => isolates(policy, pod))) throw error;
      },
    );
  }

  #hasPolicies(): boolean {
    return this.#observer.policies.lister.all().length > 0;
  }

  /**
   * Pods and policies arrive by separate watches. So a policy that is older than the pod may still be due.
   */
  async #catchUp(namespace: string): Promise<void> {
    const { api, quorum, clock, signal } = this.#options;
    const { hasSynced, hasReached } = this.#observer.policies;
    const of = { ...networkPolicies, namespace, metadataOnly: true };
    const stored = quorum.isLost
      ? null
      : await within(apiMilliseconds, api.list(of), clock).catch(() => null);
    const versions = stored?.items.map(({ metadata }) => metadata.resourceVersion ?? '') ?? [];
    const endMilliseconds = clock.now() + admitMilliseconds;
    while (!hasSynced() || !versions.every(hasReached)) {
      if (signal.aborted || clock.now() > endMilliseconds) throw new Error('this node has not read them yet');
      await pause(clock, collectMilliseconds, signal);
    }
  }

  async #cover({ id, addresses }: Sandbox): Promise<void> {
    const links = await new Promise<readonly string[]>((resolve) => {
      this.#waiting.push(resolve);
      this.#queue.add('write');
    });
    if (!links.includes(linkOf(id))) throw new Error("the container engine does not list the pod's sandbox");
    if (!this.#table.hasRules) return;
    // Open connections pass without a check, also those of an earlier pod with this address.
    for (const address of addresses) await this.#options.ask({ operation: 'forgetAddress', address });
  }

  async #work(): Promise<void> {
    const waiting = this.#waiting.splice(0);
    const links = this.#write();
    for (const resolve of waiting) resolve(links);
    await links;
    this.#problem = '';
  }

  async #write(): Promise<readonly string[]> {
    const observed = await this.#observer.observe();
    this.#options.signal.throwIfAborted();
    const plan = observed && planPolicies(observed);
    if (plan !== null) this.#observer.recordPods(plan.usedPods);
    await this.#table.write(plan ?? noRules);
    return observed?.local.flatMap(({ links }) => links) ?? [];
  }
}

/** Writes plans to the kernel's table, and remembers its content. Await each call before the next one. */
export class PolicyTable {
  readonly #send: WriteRules;
  /** Null if the content is unknown. */
  #written: Ruleset | null = null;

  constructor(send: WriteRules) {
    this.#send = send;
  }

  get hasRules(): boolean {
    return this.#written?.chains.size !== 0;
  }

  /** If this rejects, the previous rules stay in force. */
  async write(next: Ruleset): Promise<void> {
    const input = changesText(this.#written, next);
    if (input === '') return;
    this.#written = null;
    const tables = next.chains.size === 0 ? [] : [table];
    await this.#send(input, tables).catch((error: unknown) => {
      if (!(error instanceof HelperError) || error.code !== 'EIO') throw error;
      // Another program or version has changed the table.
      return this.#send(deletion + changesText(null, next), tables);
    });
    this.#written = next;
  }

  /** Makes the next `write` write everything. */
  forget(): void {
    this.#written = null;
  }
}
