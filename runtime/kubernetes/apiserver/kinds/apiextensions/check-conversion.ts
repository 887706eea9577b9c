/** Checks `spec.conversion`, which says how custom resources are converted between versions. Pure. */
import type {
  CustomResourceConversion,
  WebhookConversion,
} from '../../../api/schemas/generated/types/apiextensions-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkClient, checkReviewVersions } from '../admissionregistration/webhook-client.ts';
import { forbiddenField, required } from '../field-errors.ts';
import { checkFilledOneOf, when } from '../meta/field-checks.ts';

export function checkConversion(conversion: CustomResourceConversion | undefined): readonly FieldError[] {
  if (!conversion) return [];
  const field = 'spec.conversion';
  const { strategy, webhook } = conversion;
  const ofStrategy = checkFilledOneOf(strategy, `${field}.strategy`, ['None', 'Webhook']);
  if (strategy === 'Webhook') return [...ofStrategy, ...checkWebhook(webhook)];
  const why = 'should not be set when strategy is not set to Webhook';
  return [
    ...ofStrategy,
    ...when((webhook?.clientConfig ?? null) !== null, forbiddenField(`${field}.webhookClientConfig`, why)),
    ...when(
      (webhook?.conversionReviewVersions ?? []).length > 0,
      forbiddenField(`${field}.conversionReviewVersions`, why),
    ),
  ];
}

function checkWebhook(webhook: WebhookConversion | undefined): readonly FieldError[] {
  const client = 'spec.conversion.webhookClientConfig';
  const { clientConfig } = webhook ?? {};
  const ofClient = clientConfig
    ? checkClient(clientConfig, client)
    : [required(client, 'required when strategy is set to Webhook')];
  const versions = webhook?.conversionReviewVersions ?? [];
  return [...ofClient, ...checkReviewVersions(versions, 'spec.conversion.conversionReviewVersions')];
}
