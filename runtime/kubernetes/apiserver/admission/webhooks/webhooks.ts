/** Calls admission webhooks over HTTPS. (k8s.io/apiserver/pkg/admission/plugin/webhook) */
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { isSameJson, type JsonObject } from '../../../api/schemas/protobuf/json-value.ts';
import { ApiError } from '../../../api/status.ts';
import { askWebhook, type ResolveService } from '../../outgoing/ask-webhook.ts';
import { applyJsonPatch, PatchError } from '../../patch/json-patch.ts';
import type { Resource } from '../../resources/resource.ts';
import type { Asked, Plugin } from '../plugin.ts';
import type { ReadResource, Reads } from '../reads.ts';
import { checkConditions, type EvaluateCondition } from './conditions.ts';
import { callFailed, denied, noDryRun } from './denial.ts';
import { isExempt, matchesNamespace, matchesObjects, matchRules } from './match-rules.ts';
import { ReviewError, readVerdict, reviewRequest, type Verdict } from './review.ts';
import { type Webhook, webhooksOf } from './webhook.ts';

export interface WebhookOptions {
  readonly reads: Reads;
  readonly resolve: ResolveService;
  readonly evaluate: EvaluateCondition;
  /** The resources that serve the same objects in another version or group. */
  readonly equivalents: (resource: Resource) => readonly Resource[];
  readonly convert: (object: ApiObject, from: Resource, to: Resource) => Promise<ApiObject>;
  /**
   * Sets defaults and puts the object into its normal form.
   * @throws ApiError
   */
  readonly normalize: (resource: Resource, object: ApiObject) => ApiObject;
  readonly makeUid: () => string;
}

interface Call {
  readonly webhook: Webhook;
  /** The resource in the version that the webhook expects. */
  readonly resource: Resource;
}

/**
 * The largest response that is accepted from a webhook. The requests of clients have the same limit
 * (`bodyLimitBytes`).
 */
const maxBytes = 3 * 1024 * 1024;

export function webhookPlugins(options: WebhookOptions): { mutating: Plugin; validating: Plugin } {
  return {
    mutating: { mutate: (asked) => mutateAll(options, asked) },
    validating: { validate: (asked) => validateAll(options, asked) },
  };
}

/**
 * Calls the webhooks one after the other. Each webhook gets the object with the changes of the previous
 * webhooks.
 */
async function mutateAll(options: WebhookOptions, asked: Asked): Promise<ApiObject | null> {
  const webhooks = await configured(options, 'mutating', asked);
  let { object } = asked;
  const settled = new Map<Webhook, ApiObject | null>();
  for (const webhook of webhooks) {
    object = await mutateBy(options, webhook, { ...asked, object });
    settled.set(webhook, object);
  }
  // A webhook with the reinvocation policy `IfNeeded` is called once more if other webhooks changed the
  // object after its first call.
  for (const webhook of webhooks) {
    if (webhook.reinvocationPolicy !== 'IfNeeded' || settled.get(webhook) === object) continue;
    object = await mutateBy(options, webhook, { ...asked, object });
  }
  return object;
}

async function mutateBy(options: WebhookOptions, webhook: Webhook, asked: Asked): Promise<ApiObject | null> {
  const { object } = asked;
  const call = await matching(options, webhook, asked);
  const verdict = call === null ? null : await ask(options, call, asked);
  if (call === null || verdict === null || verdict.patch === null || object === null) return object;
  try {
    const before = await versioned(options, asked.resource, call.resource, object);
    const patched = applyJsonPatch(before as JsonObject, verdict.patch) as unknown as ApiObject;
    const back = (await versioned(options, call.resource, asked.resource, patched)) as ApiObject;
    const next = options.normalize(asked.resource, back);
    return isSameJson(next, object) ? object : next;
  } catch (error) {
    if (!(error instanceof PatchError)) throw error;
    throw new ApiError('InternalError', `Internal error occurred: ${error.message}`);
  }
}

/**
 * Calls all webhooks at the same time. If several fail, the error of the first one in `webhooks` is thrown.
 */
async function validateAll(options: WebhookOptions, asked: Asked): Promise<void> {
  const webhooks = await configured(options, 'validating', asked);
  const all = await Promise.allSettled(
    webhooks.map(async (webhook) => {
      const call = await matching(options, webhook, asked);
      if (call !== null) await ask(options, call, asked);
    }),
  );
  const failed = all.find((one) => one.status === 'rejected');
  if (failed?.status === 'rejected') throw failed.reason;
}

const resources: Readonly<Record<Webhook['sort'], ReadResource>> = {
  mutating: 'mutatingWebhooks',
  validating: 'validatingWebhooks',
};

async function configured(
  { reads }: WebhookOptions,
  sort: Webhook['sort'],
  asked: Asked,
): Promise<readonly Webhook[]> {
  return isExempt(asked) ? [] : webhooksOf(sort, await reads.list(resources[sort], ''));
}

/**
 * Returns null if the webhook does not apply to the request, or if a match condition cannot be evaluated and
 * the failure policy is `Ignore`.
 * @throws ApiError if a match condition cannot be evaluated and the failure policy is `Fail`, or if the
 *   request is a dry run and the webhook may have side effects
 */
async function matching(options: WebhookOptions, webhook: Webhook, asked: Asked): Promise<Call | null> {
  const { rules, matchPolicy, namespaceSelector, objectSelector, matchConditions } = webhook;
  const others = matchPolicy === 'Equivalent' ? options.equivalents(asked.resource) : [];
  const resource = matchRules(rules, asked, others);
  if (resource === null) return null;
  if (!(await matchesNamespace(options.reads, namespaceSelector, asked))) return null;
  if (!matchesObjects(objectSelector, asked)) return null;
  const outcome = await checkConditions(matchConditions, asked, options.evaluate);
  if (outcome.kind === 'not') return null;
  if (outcome.kind === 'failed') {
    if (webhook.failurePolicy === 'Ignore') return null;
    throw callFailed(webhook.name, outcome.why);
  }
  const hasSideEffects = webhook.sideEffects !== 'None' && webhook.sideEffects !== 'NoneOnDryRun';
  if (asked.dryRun && hasSideEffects) throw noDryRun(webhook.name);
  return { webhook, resource };
}

/**
 * Returns null if the call failed and the webhook's failure policy is `Ignore`.
 * @throws ApiError
 */
async function ask(options: WebhookOptions, call: Call, asked: Asked): Promise<Verdict | null> {
  const { webhook } = call;
  const verdict = await verdictOf(options, call, asked).catch((error: unknown) => {
    if (!(error instanceof ReviewError)) throw error;
    if (webhook.failurePolicy === 'Ignore') return null;
    throw callFailed(webhook.name, error.message);
  });
  if (verdict === null) return null;
  for (const sentence of verdict.warnings) asked.warn(sentence);
  for (const [key, value] of verdict.auditAnnotations) asked.annotate(`${webhook.name}/${key}`, value);
  if (!verdict.isAllowed) throw denied(webhook.name, verdict.result);
  return verdict;
}

async function verdictOf(
  options: WebhookOptions,
  { webhook, resource }: Call,
  asked: Asked,
): Promise<Verdict> {
  const uid = options.makeUid();
  const object = await versioned(options, asked.resource, resource, asked.object);
  const old = await versioned(options, asked.resource, resource, asked.old);
  const review = reviewRequest(uid, asked, { resource, object, old });
  const limits = { timeoutSeconds: webhook.timeoutSeconds, maxBytes };
  const answer = await askWebhook(webhook.clientConfig, options.resolve, review, limits).catch(
    (cause: Error) => {
      throw new ReviewError(`failed to call webhook: ${cause.message}`, { cause });
    },
  );
  return readVerdict(uid, answer, webhook.sort === 'mutating');
}

/**
 * Converts the object to the version of the resource `to`. The object of a subresource can have a kind of its
 * own, such as Scale. Such an object is not converted.
 */
export async function versioned(
  { convert }: Pick<WebhookOptions, 'convert'>,
  from: Resource,
  to: Resource,
  object: ApiObject | null,
): Promise<ApiObject | null> {
  if (object === null || from === to || object.kind !== from.kind) return object;
  return await convert(object, from, to);
}
