/** Reads webhooks from their configurations. Pure. */
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { listAt } from '../../../api/objects/read-path.ts';
import type {
  MatchCondition,
  RuleWithOperations,
  WebhookClientConfig,
} from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { LabelSelector } from '../../../api/schemas/generated/types/meta-v1.ts';

export interface Webhook {
  readonly name: string;
  readonly sort: 'mutating' | 'validating';
  /** The name of the configuration. Webhooks of different configurations can have the same name. */
  readonly configuration: string;
  readonly clientConfig: WebhookClientConfig;
  readonly rules: readonly RuleWithOperations[];
  readonly failurePolicy: 'Ignore' | 'Fail';
  readonly matchPolicy: 'Exact' | 'Equivalent';
  readonly namespaceSelector: LabelSelector | undefined;
  readonly objectSelector: LabelSelector | undefined;
  readonly sideEffects: string;
  readonly timeoutSeconds: number;
  readonly reinvocationPolicy: 'Never' | 'IfNeeded';
  readonly matchConditions: readonly MatchCondition[];
}

const usual = {
  failurePolicy: 'Fail',
  matchPolicy: 'Equivalent',
  sideEffects: 'Unknown',
  timeoutSeconds: 10,
  reinvocationPolicy: 'Never',
  rules: [],
  matchConditions: [],
  clientConfig: {},
} as const;

/**
 * The webhooks, sorted by the name of their configuration. Mutating webhooks are called in this order.
 * @param configurations either all mutating or all validating
 */
export function webhooksOf(sort: Webhook['sort'], configurations: readonly ApiObject[]): readonly Webhook[] {
  const nameOf = ({ metadata }: ApiObject): string => metadata.name ?? '';
  const ordered = [...configurations].sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
  return ordered.flatMap((configuration) =>
    listAt(configuration, 'webhooks').map(
      (one) =>
        ({
          ...usual,
          ...(one as Partial<Webhook> & { name: string }),
          sort,
          configuration: nameOf(configuration),
        }) as Webhook,
    ),
  );
}
