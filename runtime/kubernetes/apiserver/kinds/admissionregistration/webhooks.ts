/** Configurations of admission webhooks. (pkg/apis/admissionregistration) Pure. */
import type {
  MutatingWebhook,
  MutatingWebhookConfiguration,
  ValidatingWebhookConfiguration,
} from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { duplicate, invalidValue, notSupported, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkQualifiedName } from '../meta/domain-names.ts';
import { checkOptionalOneOf, inList, repeatTest, when } from '../meta/field-checks.ts';
import { checkLabelSelector } from '../meta/label-selector.ts';
import { each, withChanged, withDefaults } from '../meta/set-defaults.ts';
import { checkMatchConditions } from './match-conditions.ts';
import { checkRule, setRuleDefaults } from './rules.ts';
import { checkClient, checkReviewVersions, setClientDefaults } from './webhook-client.ts';

/** A mutating webhook has all fields of a validating one, and `reinvocationPolicy`. */
type Webhook = MutatingWebhook;

const flags = {
  countsGenerations: true,
  needsVersion: true,
  takesPlainFinalizers: true,
} as const;
const sideEffectClasses = ['None', 'NoneOnDryRun'];
const defaultTimeoutSeconds = 10;

export const validatingWebhookConfigurations = kindStrategy<ValidatingWebhookConfiguration>({
  ...flags,
  setDefaults: (object) => withChanged(object, { webhooks: each(setDefaults) }),
  check: ({ webhooks }) => checkWebhooks(webhooks),
});

export const mutatingWebhookConfigurations = kindStrategy<MutatingWebhookConfiguration>({
  ...flags,
  setDefaults: (object) =>
    withChanged(object, {
      webhooks: each((webhook) => withDefaults(setDefaults(webhook), { reinvocationPolicy: 'Never' })),
    }),
  check: ({ webhooks }) => checkWebhooks(webhooks),
});

function setDefaults<T extends Webhook>(webhook: T): T {
  return {
    ...webhook,
    failurePolicy: webhook.failurePolicy ?? 'Fail',
    matchPolicy: webhook.matchPolicy ?? 'Equivalent',
    namespaceSelector: webhook.namespaceSelector ?? {},
    objectSelector: webhook.objectSelector ?? {},
    timeoutSeconds: webhook.timeoutSeconds ?? defaultTimeoutSeconds,
    clientConfig: setClientDefaults(webhook.clientConfig ?? {}),
    ...(webhook.rules ? { rules: webhook.rules.map(setRuleDefaults) } : {}),
  };
}

function checkWebhooks(webhooks: readonly Webhook[] | undefined): FieldError[] {
  const repeats = repeatTest();
  return inList(webhooks, 'webhooks', (webhook, field) => [
    ...checkWebhook(webhook, field),
    ...checkReviewVersions(
      webhook.admissionReviewVersions ?? [],
      `${field}.admissionReviewVersions`,
      'must specify one of v1, v1beta1',
    ),
    ...when(repeats(webhook.name ?? '') && webhook.name !== '', duplicate(`${field}.name`, webhook.name)),
  ]);
}

function checkWebhook(webhook: Webhook, field: string): FieldError[] {
  const { failurePolicy, matchPolicy, reinvocationPolicy, timeoutSeconds: seconds } = webhook;
  const isLong = typeof seconds === 'number' && (seconds > 30 || seconds < 1);
  const words = 'the timeout value must be between 1 and 30 seconds';
  return [
    ...checkQualifiedName(webhook.name ?? '', `${field}.name`),
    ...inList(webhook.rules, `${field}.rules`, checkRule),
    ...checkOptionalOneOf(failurePolicy, `${field}.failurePolicy`, ['Fail', 'Ignore']),
    ...checkOptionalOneOf(matchPolicy, `${field}.matchPolicy`, ['Equivalent', 'Exact']),
    ...checkSideEffects(webhook.sideEffects, `${field}.sideEffects`),
    ...when(isLong, invalidValue(`${field}.timeoutSeconds`, seconds, words)),
    ...checkLabelSelector(webhook.namespaceSelector, `${field}.namespaceSelector`),
    ...checkLabelSelector(webhook.objectSelector, `${field}.objectSelector`),
    ...checkOptionalOneOf(reinvocationPolicy, `${field}.reinvocationPolicy`, ['IfNeeded', 'Never']),
    ...checkClient(webhook.clientConfig ?? {}, `${field}.clientConfig`),
    ...checkMatchConditions(webhook.matchConditions, `${field}.matchConditions`, { hasParams: false }),
  ];
}

/**
 * Checks `sideEffects`. A webhook must have no side effects in a dry run, because dry runs call webhooks too.
 */
function checkSideEffects(effects: string | undefined | null, field: string): readonly FieldError[] {
  if (effects === undefined || effects === null) {
    return [required(field, `must specify one of ${sideEffectClasses.join(', ')}`)];
  }
  return when(!sideEffectClasses.includes(effects), notSupported(field, effects, sideEffectClasses));
}
