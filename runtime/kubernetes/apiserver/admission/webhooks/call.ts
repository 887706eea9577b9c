/** Calls an admission webhook. */

import type { WebhookClientConfig } from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import { askWebhook, type ResolveService } from '../../outgoing/ask-webhook.ts';

export interface CallTarget {
  readonly clientConfig: WebhookClientConfig;
  readonly timeoutSeconds: number;
}

/** The call of a webhook failed, or its response could not be read. The message says why. */
export class CallError extends Error {
  override readonly name = 'CallError';
}

/**
 * The largest response that is accepted from a webhook. The requests of clients have the same limit
 * (`bodyLimitBytes`).
 */
const maxBytes = 3 * 1024 * 1024;

/**
 * @returns the JSON of the response
 * @throws CallError
 */
export async function callWebhook(
  { clientConfig, timeoutSeconds }: CallTarget,
  resolve: ResolveService,
  review: object,
): Promise<unknown> {
  try {
    return await askWebhook(clientConfig, resolve, review, { timeoutSeconds, maxBytes });
  } catch (error) {
    throw new CallError(`failed to call webhook: ${(error as Error).message}`, { cause: error });
  }
}
