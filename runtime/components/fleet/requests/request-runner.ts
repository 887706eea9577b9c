/** Checks and records the requests for this machine, runs each at most once, and sends their answers. */

import { pause, timeOf } from '../../../base/clock.ts';
import { redact } from '../../../base/logging/redact.ts';
import { messageOf } from '../../../base/message-of.ts';
import { FleetError } from '../../../machine/updates/source/fleet-error.ts';
import type { ComponentContext } from '../../component.ts';
import { seal } from '../format/envelope.ts';
import { pathOf } from '../format/layout.ts';
import { requestSchema, type SiteRequest } from '../format/orders.ts';
import type { Outcome, Report } from '../format/report.ts';
import { formatParameters, isReading, maxStayMinutes, needsRecord, rightFor } from '../format/requests.ts';
import { lowestRole, mayDo, type Signer } from '../format/roles.ts';
import { fetchOrder } from '../orders/fetch-order.ts';
import type { SiteAccess } from '../site-identity.ts';
import { RequestLog } from './request-log.ts';
import { type ActionServices, type Result, runAction } from './run-action.ts';

export interface RunnerOptions extends ActionServices, Pick<ComponentContext, 'clock' | 'log' | 'signal'> {
  /** The file with the recent requests. */
  readonly file: string;
  readonly bootId: string;
  readonly clusterId: string;
  readonly machineId: string;
}

/** Further requests are refused while this many run. */
const maxRunning = 4;
/** Longer texts of an outcome are cut, because reports carry them. */
const maxCharacters = 400;
const retryMilliseconds = 3_000;

export class RequestRunner {
  /**
   * Set while the bucket has a request that this machine cannot open. After a change of keys, that is usual.
   */
  unread: Report['unreadRequest'];
  readonly #options: RunnerOptions;
  readonly #history: RequestLog;
  readonly #running = new Set<Promise<void>>();
  #last: { readonly tag: string; readonly content: SiteRequest } | null = null;
  #quickUntil = -Infinity;

  constructor(options: RunnerOptions) {
    this.#options = options;
    this.#history = new RequestLog(options.file, options.bootId);
  }

  get outcomes(): readonly Outcome[] {
    return this.#history.outcomes;
  }

  /** For how much longer the site should poll quickly. */
  get quickMilliseconds(): number {
    return Math.max(0, this.#quickUntil - this.#options.clock.now());
  }

  isNew({
    number,
    id,
    clusterId,
    machineId,
  }: Pick<SiteRequest, 'number' | 'id' | 'clusterId' | 'machineId'>) {
    if (clusterId !== this.#options.clusterId || machineId !== this.#options.machineId) return false;
    return this.outcomes.every((one) => one.number < number && (id === undefined || one.id !== id));
  }

  /**
   * Starts the bucket's request if it is new. A backup can take hours, so this does not await its end.
   * @returns the request, even if it is for another machine
   */
  async poll(site: SiteAccess): Promise<SiteRequest | null> {
    const fetched = await this.#fetch(site);
    if (fetched !== null && this.isNew(fetched.content)) {
      const work = this.#handle(site, fetched.content, fetched.signer).finally(() =>
        this.#running.delete(work),
      );
      this.#running.add(work);
    }
    return this.#last?.content ?? null;
  }

  /** Resolves when the started requests have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.#running);
  }

  async #fetch(site: SiteAccess) {
    const { log } = this.#options;
    try {
      const fetched = await fetchOrder(site, 'request', requestSchema, this.#last?.tag);
      this.#last = fetched ?? this.#last;
      this.unread = undefined;
      return fetched;
    } catch (error) {
      if (!(error instanceof FleetError)) throw error;
      // Without a tag, the next poll tries the bucket's copy again, with the keys of that time.
      this.#last = null;
      const tag = site.bucket.economy?.tagOf(pathOf('request', site.key.name)) ?? '';
      if (tag !== this.unread?.tag) log.info({ reason: error.message }, 'a request of the fleet is ignored');
      this.unread = { tag, reason: error.message };
      return null;
    }
  }

  /** Never rejects. */
  async #handle(site: SiteAccess, request: SiteRequest, signer: Signer): Promise<void> {
    const { clock, log, machineId } = this.#options;
    const { number, id, action, parameters, replaces, stayMinutes = 0 } = request;
    // Several people may share the owner's key, so the name that the sender claims follows the verified one.
    const by = signer.role === 'owner' ? `${signer.name}/${request.operator.slice(0, 63)}` : signer.name;
    const details = [
      formatParameters(parameters),
      request.force && '--force',
      replaces && `(replaces ${replaces})`,
    ];
    const target = details.filter(Boolean).join(' ').slice(0, maxCharacters);
    const facts = { number, id, action: action.slice(0, 63), target, by, machineId, time: site.bucket.now() };
    const keep = ({ state, text }: Result) =>
      this.#history.keep({
        ...facts,
        ...(!mayDo(signer, rightFor(action)) && { isForbidden: true }),
        state,
        text: redact(text).slice(0, maxCharacters),
      });
    const run = async (): Promise<Result> => {
      const refusal = this.#refusalOf(site, request, signer);
      if (refusal === null) this.#quickUntil = clock.now() + Math.min(stayMinutes, maxStayMinutes) * 60_000;
      // The number is on disk before a change runs, or a restart would repeat itself for ever.
      await keep({ state: 'running', text: '' }).catch(
        (error) => !needsRecord(request) || Promise.reject(error),
      );
      if (refusal !== null) throw new Error(refusal);
      return await runAction(this.#options, { ...request, by, site: site.key.name, time: facts.time });
    };
    const failure = (error: unknown): Result => ({ state: 'failed', text: messageOf(error) });
    let result = await run().catch(failure);
    if (request.isAwaited || result.archive)
      await this.#answer(site, request, signer, result).catch((error: unknown) => {
        // A change has happened all the same, and the report tells its outcome.
        if (isReading(request)) result = failure(error);
      });
    log.info(
      { operator: by, number, action, target, state: result.state },
      'a request of the fleet was answered',
    );
    await keep(result).catch((error) => log.warn({ error: messageOf(error) }, 'a request was not recorded'));
  }

  #refusalOf({ bucket }: SiteAccess, request: SiteRequest, signer: Signer): string | null {
    const right = rightFor(request.action);
    if (!mayDo(signer, right))
      return `It needs the role ${lowestRole[right]}, but the site knows ${signer.name} as ${signer.role}: ask the fleet’s owner.`;
    // For a change, both clocks count: ours may be in 1970, and the bucket's may lie. Reading late does no
    // harm, and must work at a site whose clock is ahead.
    const ownTime = this.#options.clock.wallNow();
    if (bucket.now() > request.expiresAt)
      return `It expired at ${timeOf(request.expiresAt)}, before the machine saw it.`;
    if (!isReading(request) && ownTime > request.expiresAt)
      return `It has expired by the site’s clock, which shows ${timeOf(ownTime)}: send it with more --hours.`;
    return this.#running.size < maxRunning || request.action === 'restart'
      ? null
      : `The machine is busy with ${maxRunning} other requests: try again later.`;
  }

  async #answer(
    { key, bucket }: SiteAccess,
    { number, id, reader }: SiteRequest,
    asker: Signer,
    result: Result,
  ) {
    const { clock, signal } = this.#options;
    const content = { number, id, time: bucket.now(), archive: '', ...result };
    const readers = [asker.readerKey ?? reader];
    const file = seal(content, { kind: 'bundle', site: key.name, signer: key.signer, readers });
    const put = () => bucket.put(pathOf('bundle', key.name), file);
    await put().catch(() => pause(clock, retryMilliseconds, signal).then(put));
  }
}
