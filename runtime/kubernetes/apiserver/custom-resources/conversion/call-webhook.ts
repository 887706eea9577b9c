/** Sends objects to a conversion webhook. */

import type { WebhookConversion } from '../../../api/schemas/generated/types/apiextensions-v1.ts';
import { askWebhook, type ResolveService } from '../../outgoing/ask-webhook.ts';

/** Rejects with an `Error` whose message gives the reason. */
export type CallWebhook = (webhook: WebhookConversion, review: object) => Promise<unknown>;

const timeoutSeconds = 30;
/**
 * The maximum size of a response. The conversion fails if a response is larger, so `convertByDefinition`
 * sends a long list in several requests.
 */
const maxBytes = 64 * 1024 * 1024;

export function webhookCaller(resolve: ResolveService): CallWebhook {
  return async ({ clientConfig, conversionReviewVersions }, review) => {
    if (!conversionReviewVersions.includes('v1'))
      throw new Error(
        'the webhook does not support ConversionReview v1, the only version that this server supports',
      );
    const options = { timeoutSeconds, maxBytes };
    return await askWebhook(clientConfig ?? {}, resolve, review, options);
  };
}
