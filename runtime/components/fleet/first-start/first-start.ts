/**
 * Decides whether a blank site starts its application, and otherwise restores the site when it has an order.
 * It is loaded only until the site has started.
 */

import { timeOf } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { type Problem, problemOf } from '../../../base/problems/problem.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import { applyConfigMap, decodeFrom, entryFor } from '../../../kubernetes/client/object-records.ts';
import { perform } from '../../../kubernetes/client/writes.ts';
import { contentOf } from '../../bucket/bucket.ts';
import { Pace } from '../../bucket/pace.ts';
import type { ComponentContext } from '../../component.ts';
import { holdRef, readFirstStart, startRef } from '../../first-start.ts';
import { repositoryFileOf } from '../format/layout.ts';
import type { Reporter } from '../reports/reporter.ts';
import type { SiteAccess, SiteIdentity } from '../site-identity.ts';
import { type Hold, holdRecord, planFirstStart } from './hold.ts';
import { checkBackup, type RestoreChoice, restoreSite } from './restore-site.ts';

/** A failed restore is tried again at least this often. */
const retrySeconds = 300;

export class FirstStart {
  readonly #context: ComponentContext;
  readonly #identity: SiteIdentity;
  readonly #reporter: Reporter;
  readonly #since: number;
  readonly #attempts: Pace;
  #attempted = { text: '' };

  constructor(context: ComponentContext, identity: SiteIdentity, reporter: Reporter) {
    this.#context = context;
    this.#identity = identity;
    this.#reporter = reporter;
    this.#since = context.clock.now();
    this.#attempts = new Pace(context.clock, () => retrySeconds);
  }

  /** Resolves with true when the site has started. Rejects if the API or the bucket does not answer. */
  async step(isLeader: boolean): Promise<boolean> {
    const { client } = this.#context;
    const state = await readFirstStart(client);
    if (state === 'started') await perform(client, { kind: 'remove', ref: holdRef });
    else if (state === 'held') await this.#obey();
    else if (isLeader) await this.#decide(this.#identity.site);
    return state === 'started';
  }

  async problems(): Promise<readonly Problem[]> {
    const state = await readFirstStart(this.#context.client);
    const site = this.#identity.site?.key.name ?? 'SITE';
    if (state === 'started') return [];
    if (state === 'undecided') {
      const title = 'The application waits until the site has reached the fleet’s bucket once.';
      const advice = 'The bucket may have backups of this site. Check the uplink and the site’s credential.';
      return [problemOf('AwaitsBucket', 'Cluster', { title, advice })];
    }
    const { backup, order, problem } = (await this.#read()).hold;
    if (order !== null && problem === '')
      return [problemOf('RestoringSite', 'Cluster', `${order.machine} is restoring the backup ${order.id}.`)];
    const known = backup?.completeAt ? ` The last one is of ${timeOf(backup.completeAt)}.` : '';
    const title = `The site is blank, and its application waits for the restore of a backup.${known}`;
    const advice = `${problem} Run "trivet fleet request ${site} restore", or "start-empty" to go without the data.`;
    return [problemOf('AwaitsRestore', 'Cluster', { title, advice: advice.trim() })];
  }

  /** Answers the request `restore`. Rejects with a message for the operator. */
  async order(choice: RestoreChoice): Promise<string> {
    const { members, nodeName } = this.#context;
    const { hold, write } = await this.#read();
    const { id, madeAt } = await checkBackup(this.#context, this.#requireSite().key, hold, choice).catch(
      (error: unknown) => {
        // The agent advises the option of `trivet restore`.
        throw new Error(messageOf(error).replaceAll('--backup ', 'restore '));
      },
    );
    // Two machines must not restore, because each would begin a cluster.
    const machine = hold.order && members.isOnline(hold.order.machine) ? hold.order.machine : nodeName()!;
    await write({
      ...hold,
      order: { machine, id, password: choice.password, isCarried: false },
      problem: '',
    });
    return `${machine} begins to restore the backup ${id} of ${madeAt}.`;
  }

  /** Answers the request `start-empty`. */
  async startEmpty(): Promise<string> {
    await this.#read();
    await this.#start();
    return 'The site starts its application without the data of its backups.';
  }

  async #decide(site: SiteAccess | null): Promise<void> {
    const { client, config, clock, nodeName } = this.#context;
    if (site === null) return await this.#start();
    const { sent } = this.#reporter;
    const plan = planFirstStart({
      key: site.key,
      machine: nodeName()!,
      hasBackups: addonSettings(config(), 'backup').enabled,
      bucket: sent && { backup: sent.backup, hasRepository: await hasRepository(site) },
      waitedSeconds: (clock.now() - this.#since) / 1_000,
    });
    if (plan === 'start') await this.#start();
    else if (plan !== 'wait')
      await client.create(holdRef, {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { namespace: holdRef.namespace, name: holdRef.name },
        data: entryFor(holdRecord, plan),
      });
  }

  #start(): Promise<void> {
    return applyConfigMap(this.#context.client, startRef, {});
  }

  async #obey(): Promise<void> {
    const { hold, write } = await this.#read();
    const { order } = hold;
    if (order === null || order.machine !== this.#context.nodeName()) return;
    // A new request gets an attempt at once.
    const text = JSON.stringify(order);
    if (text !== this.#attempted.text || hold.problem === '') this.#attempted = { text };
    await this.#attempts.run(this.#attempted, async () => {
      try {
        const { key } = this.#requireSite();
        this.#identity.keepForNextCluster();
        await restoreSite(this.#context, key, hold, order);
      } catch (error) {
        const problem = `The restore has failed, and is tried again. ${messageOf(error)}`;
        if (problem !== hold.problem) await write({ ...hold, problem });
        throw error;
      }
    });
  }

  /** `write` rejects if the record has changed since. */
  async #read() {
    const { client } = this.#context;
    const state = await readFirstStart(client);
    if (state === 'undecided') throw new Error('The site is still looking for its backups: try again.');
    if (state === 'started')
      throw new Error('The site has started its application, so nothing was changed: see docs/backup.md.');
    const secret = await client.get(holdRef);
    const write = (hold: Hold) => client.update(holdRef, { ...secret, data: entryFor(holdRecord, hold) });
    return { hold: decodeFrom(secret, holdRecord), write };
  }

  #requireSite(): SiteAccess {
    const { site } = this.#identity;
    if (site === null) throw new Error('The site has no valid key.');
    return site;
  }
}

/** The report may have been deleted, or be from before the first backup. */
async function hasRepository({ key, bucket }: SiteAccess): Promise<boolean> {
  if (!bucket.isS3) return false;
  const path = repositoryFileOf(key.name, key.epoch);
  const answer = await bucket.send({ method: 'GET', path, maxBytes: 4_096 });
  return answer.status !== 403 && answer.status !== 404 && contentOf(answer).length > 0;
}
