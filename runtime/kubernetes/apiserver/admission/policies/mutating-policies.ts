/** Evaluates MutatingAdmissionPolicies. (k8s.io/apiserver/pkg/admission/plugin/policy/mutating) */
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import type {
  MutatingAdmissionPolicyBinding as Binding,
  Mutation,
  MutatingAdmissionPolicy as Policy,
} from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import { isSameJson, type JsonObject } from '../../../api/schemas/protobuf/json-value.ts';
import type { Value } from '../../cel/values.ts';
import type { Shape } from '../../managed-fields/shape.ts';
import type { Resource } from '../../resources/resource.ts';
import {
  type Bindings,
  bindingsOf,
  celValue,
  createEvaluator,
  type Evaluator,
  ExpressionError,
  lazyVariables,
  newBudget,
} from '../expressions/expressions.ts';
import { type Asked, refuseWithCause } from '../plugin.ts';
import { matchRules } from '../webhooks/match-rules.ts';
import { versioned, type WebhookOptions } from '../webhooks/webhooks.ts';
import { applyConfiguration, applyPatchValue } from './apply-mutation.ts';
import { type Bound, boundPolicies, type PolicyOptions } from './bound-policies.ts';
import { paramsOf } from './params.ts';

export interface MutatingOptions extends PolicyOptions, Pick<WebhookOptions, 'convert' | 'normalize'> {
  /** The object of a subresource can have a kind of its own. */
  readonly shapeOf: (resource: Resource, object: ApiObject) => Shape;
}

export interface Mutated {
  readonly object: ApiObject;
  /** Runs the policies with `IfNeeded` once more, if the object has changed since their first run. */
  readonly reinvoke: (object: ApiObject) => Promise<ApiObject>;
}

export function mutatingPolicies(
  options: MutatingOptions,
): (asked: Asked, object: ApiObject) => Promise<Mutated> {
  const evaluator = createEvaluator(true);
  return async (asked, first) => {
    const mutate = (bound: Bound<Policy, Binding>, object: ApiObject) =>
      mutateBy(options, evaluator, bound, { ...asked, object });
    const results = new Map<Bound<Policy, Binding>, ApiObject>();
    let object = first;
    for (const bound of await boundPolicies<Policy, Binding>(options, { ...asked, object }, 'mutating')) {
      const result = await mutate(bound, object);
      object = result ?? object;
      if (result !== null && bound.policy.spec?.reinvocationPolicy === 'IfNeeded') results.set(bound, result);
    }
    const reinvoke = async (changed: ApiObject): Promise<ApiObject> => {
      let last = changed;
      for (const [bound, result] of results)
        if (!isSameJson(result, last)) last = (await mutate(bound, last)) ?? last;
      return last;
    };
    return { object, reinvoke };
  };
}

/** Returns null if the policy's conditions do not match. */
async function mutateBy(
  options: MutatingOptions,
  evaluator: Evaluator,
  { policy, binding }: Bound<Policy, Binding>,
  asked: Asked & { readonly object: ApiObject },
): Promise<ApiObject | null> {
  const {
    failurePolicy,
    matchConstraints,
    matchConditions = [],
    mutations = [],
    variables = [],
  } = policy.spec ?? {};
  const fail = (error: unknown): null => {
    if (!(error instanceof ExpressionError)) throw error;
    if (failurePolicy === 'Ignore') return null;
    const why = `policy '${policy.metadata?.name}' with binding '${binding.metadata?.name}' denied request: ${error.message}`;
    throw refuseWithCause(asked, why, { message: why }, 'Invalid');
  };
  const found = await paramsOf(options.findParams, asked, policy, binding);
  if (found.kind === 'failed') return fail(new ExpressionError(found.why));
  const resource =
    matchRules(matchConstraints?.resourceRules ?? [], asked, options.equivalents(asked.resource)) ??
    asked.resource;
  const before = (await versioned(options, asked.resource, resource, asked.object))!;
  const old = await versioned(options, asked.resource, resource, asked.old);
  const namespace =
    asked.namespace === '' ? null : await options.reads.get('namespaces', '', asked.namespace);
  const ofRequest = bindingsOf({ ...asked, old }, await options.authorizer(), namespace);
  let [object, hasMatched] = [before, false];
  for (const params of found.all) {
    const budget = newBudget();
    const evaluate = (expression: string): Value => {
      const given: Bindings = { ...ofRequest, params, object: celValue(object) };
      const read = (text: string, known: Value) => evaluator(text, { ...given, variables: known }, budget);
      return read(expression, lazyVariables(variables, read));
    };
    const errors: unknown[] = [];
    const outcomes = matchConditions.map(({ expression }) =>
      attempt(
        () => evaluate(expression),
        (error) => errors.push(error),
      ),
    );
    // A condition that is false counts more than the error of another one.
    if (!outcomes.includes(false)) errors.forEach(fail);
    if (outcomes.some((outcome) => outcome !== true)) continue;
    hasMatched = true;
    for (const mutation of mutations) {
      const next = attempt(() => apply(mutation, object, evaluate, options.shapeOf(resource, object)), fail);
      if (next !== null) object = options.normalize(resource, next as ApiObject);
    }
  }
  if (!hasMatched) return null;
  if (isSameJson(object, before)) return asked.object;
  return options.normalize(asked.resource, (await versioned(options, resource, asked.resource, object))!);
}

function apply(
  mutation: Mutation,
  object: ApiObject,
  evaluate: (expression: string) => Value,
  shape: Shape,
): JsonObject {
  return mutation.patchType === 'JSONPatch'
    ? applyPatchValue(object as JsonObject, evaluate(mutation.jsonPatch?.expression ?? ''))
    : applyConfiguration(
        object as JsonObject,
        evaluate(mutation.applyConfiguration?.expression ?? ''),
        shape,
      );
}

function attempt<T>(work: () => T, onError: (error: unknown) => void): T | null {
  try {
    return work();
  } catch (error) {
    onError(error);
    return null;
  }
}
