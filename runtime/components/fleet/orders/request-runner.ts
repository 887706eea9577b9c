/**
 * Runs the requests that operators publish for this machine. Each machine polls for itself, and keeps its
 * last request on its own disk, so that requests also work without a quorum.
 */
import * as z from 'zod';
import { asOperator } from '../../../admin/as-operator.ts';
import { collectParts, packBundle } from '../../../admin/support-bundle.ts';
import { type Clock, timeOf } from '../../../base/clock.ts';
import { readTextIfPresent, writeFileDurablySoon } from '../../../base/files/durable.ts';
import type { Log } from '../../../base/logging/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import { seal } from '../format/envelope.ts';
import { pathOf } from '../format/layout.ts';
import { requestSchema, type SiteRequest } from '../format/orders.ts';
import { type Outcome, outcomeSchema } from '../format/report.ts';
import type { Site } from '../site-identity.ts';
import { fetchOrder } from './fetch-order.ts';

export interface RunnerOptions {
  /** The file with the last request. */
  readonly file: string;
  readonly socket: string;
  readonly bootId: string;
  readonly clusterId: string;
  readonly machineId: string;
  readonly clock: Clock;
  readonly log: Log;
}

type Result = Pick<Outcome, 'state' | 'text'>;

const keptSchema = outcomeSchema.extend({ bootId: z.string() });

export class RequestRunner {
  outcome: Outcome | null;
  readonly #options: RunnerOptions;

  constructor(options: RunnerOptions) {
    this.#options = options;
    this.outcome = readOutcome(options);
  }

  /** Rejects if the request cannot be fetched or trusted. */
  async poll(site: Site): Promise<void> {
    const { clusterId, machineId, log } = this.#options;
    const request = (await fetchOrder(site, 'request', requestSchema))?.content;
    if (request?.clusterId !== clusterId || request.machineId !== machineId) return;
    const { number, action, operator } = request;
    if (number <= (this.outcome?.number ?? 0)) return;
    // The number is on disk before the request runs, or a restart would repeat itself for ever.
    const result = await this.#keep({ number, action, state: 'running', text: '' })
      .then(() => this.#run(site, request))
      .catch((error: unknown): Result => ({ state: 'failed', text: messageOf(error) }));
    log.info({ operator, number, action, ...result }, 'a request of the fleet was answered');
    await this.#keep({ number, action, ...result });
  }

  async #run({ key, bucket }: Site, request: SiteRequest): Promise<Result> {
    const { number, action, expiresAt, force, reader } = request;
    const { socket, clock } = this.#options;
    const caller = { socket, operator: `${request.operator} (fleet request ${number})` };
    // Both clocks count: ours may be in 1970, and the bucket's may lie.
    if (Math.max(bucket.now(), clock.wallNow()) > expiresAt)
      return { state: 'failed', text: `It expired at ${timeOf(expiresAt)}, before the machine saw it.` };
    if (action === 'restart') {
      const { name } = await asOperator(caller, (agent) =>
        agent.request('system.power', { action: 'reboot', force }),
      );
      return { state: 'running', text: `${name} is restarting.` };
    }
    if (action === 'update') {
      await asOperator(caller, (agent) => agent.request('update.rollout', { action: 'now', retry: force }));
      return {
        state: 'done',
        text: 'The site looks for a new version, and installs it without waiting for a window.',
      };
    }
    if (action === 'rollback') {
      const { origin } = await asOperator(caller, (agent) =>
        agent.request('update.release', { action, list: 'image', force }),
      );
      return { state: 'done', text: `The site is undoing the release of ${origin}.` };
    }
    if (action !== 'support-bundle')
      return { state: 'failed', text: 'The machine’s version lacks this request.' };
    const time = bucket.now();
    const packed = packBundle(
      `support-${key.name}-${number}`,
      await asOperator(caller, collectParts),
      time / 1_000,
    );
    const content = { number, time, archive: Buffer.from(packed).toString('base64') };
    const file = seal(content, { kind: 'bundle', site: key.name, signer: key.signer, readers: [reader] });
    await bucket.put(pathOf('bundle', key.name), file);
    return { state: 'done', text: `Fetch it with: trivet fleet bundle ${key.name}` };
  }

  #keep(outcome: Outcome): Promise<void> {
    const { file, bootId } = this.#options;
    this.outcome = outcome;
    return writeFileDurablySoon(file, JSON.stringify({ ...outcome, bootId }));
  }
}

function readOutcome(options: RunnerOptions): Outcome | null {
  try {
    const { bootId, ...outcome } = keptSchema.parse(JSON.parse(readTextIfPresent(options.file) ?? ''));
    if (outcome.state !== 'running') return outcome;
    return outcome.action === 'restart' && bootId !== options.bootId
      ? { ...outcome, state: 'done', text: 'The machine has restarted.' }
      : {
          ...outcome,
          state: 'failed',
          text: 'The agent stopped before it had finished: send the request again.',
        };
  } catch {
    return null;
  }
}
