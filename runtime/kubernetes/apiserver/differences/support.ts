/** The form of the table that says what Trivet does with each field. Pure. */
import { servedKubernetes } from '../../../base/kubernetes-version.ts';
import type { JsonObject, JsonValue } from '../../api/schemas/protobuf/json-value.ts';

/** Names of fields, separated by white space. */
export type FieldNames = string;

export interface Difference {
  readonly fields: FieldNames;
  /** The effect, and the alternative. The warning and the documents put it after the field's name. */
  readonly text: string;
  /**
   * Whether this value is affected. Default: every value that is not empty.
   * @param parent the object that has the field
   * @param root the whole object of the request
   */
  readonly when?: (value: JsonValue, parent: JsonObject, root: JsonObject) => boolean;
  /** For a refused field: validation accepts it in a template, which then gets a warning. */
  readonly warnsInTemplates?: true;
}

/** Each field of a type is in exactly one of these lists. */
export interface TypeSupport {
  /** Fields that have the same effect as in Kubernetes. */
  readonly implemented?: FieldNames;
  /** Fields for which validation refuses the object. */
  readonly refused?: readonly Difference[];
  /** Fields that the API accepts with a warning. */
  readonly warned?: readonly Difference[];
}

/** By the name of the type in Kubernetes' API, without its package. */
export type SupportTable = Readonly<Record<string, TypeSupport>>;

export function namesIn(fields: FieldNames = ''): readonly string[] {
  return fields.match(/\S+/g) ?? [];
}

/** The texts of the errors for pods, and of the warnings for their templates. */
export const refusedInPods = {
  hostUsers:
    "Trivet's container engine has no user namespaces, so pods with hostUsers: false are refused; remove the field, and use runAsNonRoot",
  supplementalGroupsPolicy:
    "Trivet's container engine always adds the image's groups, so pods with Strict are refused; use Merge",
  resourceClaims:
    'Trivet does not allocate devices to claims, so pods with resourceClaims are refused; request an extended resource in resources.limits',
} as const;

/** Describes fields of a feature that is off by default in Kubernetes. */
export function featureOff(fields: FieldNames, feature: string, when?: Difference['when']): Difference {
  const text = `has no effect, because the feature ${feature} is off, as by default in Kubernetes ${servedKubernetes}`;
  return { fields, text, ...(when && { when }) };
}
