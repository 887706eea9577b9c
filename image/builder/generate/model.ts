/**
 * The model of the API's types. Go sources and our own .proto files are both converted to it, and all output
 * is made from it. `FieldModel.type` is a type word, such as `string`, `[]int32` or `time`: see
 * `runtime/kubernetes/api/schemas/types-file.ts`.
 */
import type { FieldExtras } from '../../../runtime/kubernetes/api/schemas/types-file.ts';

export interface FieldModel {
  readonly json: string;
  /**
   * True for an embedded type. In JSON, its fields are inlined into the containing type. In protobuf, they
   * stay in a nested message.
   */
  readonly inline: boolean;
  readonly number: number;
  readonly type: string;
  readonly omitEmpty: boolean;
  readonly omitZero: boolean;
  readonly required: boolean;
  /** The description in OpenAPI. */
  readonly description: string;
  /**
   * The possible values of the field, or of an item if it is a list. Null when its type has no marker
   * `+enum`.
   */
  readonly values: readonly string[] | null;
  readonly merge: MergeFacts;
}

export type MergeFacts = Pick<
  FieldExtras,
  'listType' | 'listMapKeys' | 'mapType' | 'patchStrategy' | 'patchMergeKey' | 'default'
>;

export interface TypeModel {
  readonly name: string;
  readonly description: string;
  readonly fields: readonly FieldModel[];
  /** A top-level object with `kind` and `apiVersion`. */
  readonly isKind: boolean;
  /** Server-side apply treats the type as one value. */
  readonly isAtomic: boolean;
  readonly union: UnionModel | null;
}

/** Fields of which only one may be set. The value of the field `discriminator` says which one is set. */
export interface UnionModel {
  readonly discriminator: string | null;
  /** The discriminator's value for each field, by the field's JSON name. */
  readonly members: Readonly<Record<string, string>>;
}

export interface PackageModel {
  /** The name in OpenAPI: `io.k8s.api.apps.v1`. */
  readonly name: string;
  /** Null when the package belongs to no API group. */
  readonly group: string | null;
  readonly version: string;
  readonly types: readonly TypeModel[];
}
