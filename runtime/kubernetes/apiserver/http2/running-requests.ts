/** Counts the requests of one connection, and their memory. */
import type { Account } from '../http/peer-budget.ts';
import { Http2Error, maxPayloadBytes } from './frames.ts';
import type { Http2Limits } from './limits.ts';
import { headerBytesOf, requestCost } from './request-cost.ts';
import type { RequestHead } from './request-head.ts';

interface Running {
  readonly headerBytes: number;
  readonly costBytes: number;
  /** The stream and the handler both keep the request in memory, and either can end first. */
  holders: number;
}

export class RunningRequests {
  readonly #limits: Http2Limits;
  readonly #account: Account;
  readonly #running = new Map<number, Running>();
  #headerBytes = 0;

  constructor(limits: Http2Limits, account: Account) {
    this.#limits = limits;
    this.#account = account;
  }

  /**
   * Returns false if the stream must be refused.
   * @throws Http2Error
   */
  admit(streamId: number, { rawHeaders, contentLength }: RequestHead, hasBody: boolean): boolean {
    const { maxUnfinished, maxOpenHeaderBytes, streamWindowBytes } = this.#limits;
    if (this.#running.size >= maxUnfinished)
      throw new Http2Error('enhanceYourCalm', 'too many requests were reset while they were running');
    const headerBytes = headerBytesOf(rawHeaders);
    if (this.#headerBytes + headerBytes > maxOpenHeaderBytes) return false;
    // Even a short body can keep the whole buffer in which it has arrived.
    const bodyBytes =
      (contentLength ?? streamWindowBytes) <= maxPayloadBytes ? maxPayloadBytes : streamWindowBytes;
    const costBytes = requestCost(headerBytes) + (hasBody ? bodyBytes : 0);
    this.#running.set(streamId, { headerBytes, costBytes, holders: 2 });
    this.#headerBytes += headerBytes;
    this.#account.charge(costBytes);
    return true;
  }

  /** Must be called when the stream closes, and when its handler ends. */
  release(streamId: number): void {
    const request = this.#running.get(streamId) as Running;
    request.holders -= 1;
    if (request.holders > 0) return;
    this.#running.delete(streamId);
    this.#headerBytes -= request.headerBytes;
    this.#account.charge(-request.costBytes);
  }
}
