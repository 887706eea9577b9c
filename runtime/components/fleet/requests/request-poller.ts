/**
 * Decides when this machine looks for requests. The leader polls for the whole site, and tells the others
 * after each poll. A machine polls by itself if it is addressed, or if it has not been told. So requests
 * still arrive without a quorum, and if the leader cannot reach the bucket.
 */

import { timeoutSignal } from '../../../base/host/time.ts';
import { Pace } from '../../bucket/pace.ts';
import type { NodeCall, NodeServices } from '../../component.ts';
import type { SiteAccess } from '../site-identity.ts';
import { type Notice, noticeSchema, pollCalls } from './calls.ts';
import type { RequestRunner } from './request-runner.ts';

type Services = Pick<NodeServices, 'server' | 'members' | 'nodeName' | 'clock'>;

const callMilliseconds = 15_000;
/** A machine relies on the leader for this number of intervals after a notice. */
const trustedIntervals = 1.5;

export class RequestPoller {
  readonly #services: Services;
  readonly #runner: RequestRunner;
  readonly #intervalSeconds: () => number;
  readonly #pace: Pace;
  #toldAt = -Infinity;
  #othersQuickUntil = -Infinity;

  constructor(services: Services, runner: RequestRunner, intervalSeconds: () => number) {
    this.#services = services;
    this.#runner = runner;
    this.#intervalSeconds = intervalSeconds;
    this.#pace = new Pace(services.clock, intervalSeconds);
  }

  get problem(): string | null {
    return this.#pace.problem;
  }

  /** Whether an operator is working with the site. */
  get isQuick(): boolean {
    return this.#runner.quickMilliseconds > 0 || this.#services.clock.now() < this.#othersQuickUntil;
  }

  /** @param isUrgent whether the site is closed until it gets a request */
  async step(site: SiteAccess, isLeader: boolean, isUrgent = false): Promise<void> {
    const { clock, members } = this.#services;
    // The leader may have missed this machine's wish for quick polls.
    const patience = this.isQuick ? callMilliseconds : trustedIntervals * this.#intervalSeconds() * 1_000;
    const isTold = clock.now() - this.#toldAt < patience;
    if (!isLeader && isTold && members.known() !== null) return;
    const poll = async (): Promise<void> => {
      const request = await this.#runner.poll(site);
      if (isLeader) await this.#tellOthers(noticeSchema.parse({ request }));
    };
    await this.#pace.run(site, poll, { isImmediate: this.isQuick, isUrgent });
  }

  /** The call answers for how much longer this machine's requests ask for quick polls. */
  calls(siteOf: () => SiteAccess | null): Readonly<Record<string, NodeCall>> {
    return pollCalls.serve({
      'fleet.polled': async ({ request }) => {
        const site = siteOf();
        const isNew = () => request !== null && this.#runner.isNew(request);
        // The machine fetches and verifies the request itself.
        if (isNew() && site !== null)
          await this.#pace.run(site, async () => void (await this.#runner.poll(site)), { isImmediate: true });
        else this.#pace.problem = null;
        this.#toldAt = isNew() ? -Infinity : this.#services.clock.now();
        return this.#runner.quickMilliseconds;
      },
    });
  }

  async #tellOthers(notice: Notice): Promise<void> {
    const { members, nodeName, clock } = this.#services;
    const others = (members.known() ?? []).filter(({ name }) => name !== nodeName());
    const tell = async ({ name }: { readonly name: string }): Promise<void> => {
      const limit = timeoutSignal(callMilliseconds);
      const rest = await pollCalls.send(this.#services, name, 'fleet.polled', notice, limit).catch(() => 0);
      this.#othersQuickUntil = Math.max(this.#othersQuickUntil, clock.now() + rest);
    };
    await Promise.all(others.map(tell));
  }
}
