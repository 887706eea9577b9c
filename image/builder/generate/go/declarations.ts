/**
 * The parts of Kubernetes' Go sources that we read, as plain data: the types and constants of a package with
 * their comments, and the tags of fields.
 */

export type GoType =
  | { readonly kind: 'name'; readonly package: string; readonly name: string }
  | { readonly kind: 'pointer' | 'slice'; readonly of: GoType }
  | { readonly kind: 'map'; readonly key: GoType; readonly of: GoType };

export interface GoField {
  readonly goName: string;
  readonly type: GoType;
  /** The field is an embedded type, without a name of its own. */
  readonly embedded: boolean;
  readonly comment: readonly string[];
  /** From the struct tag: `json`, `protobuf`, `patchStrategy`, `patchMergeKey`. */
  readonly tags: Readonly<Record<string, string>>;
}

export interface GoStruct {
  readonly kind: 'struct';
  readonly comment: readonly string[];
  readonly fields: readonly GoField[];
}

export interface GoAlias {
  readonly kind: 'alias';
  /**
   * True for `type A = B`, where A is another name for B. False for `type A B`, which declares a new type.
   */
  readonly isSameType: boolean;
  readonly comment: readonly string[];
  readonly type: GoType;
}

export interface GoConstant {
  readonly name: string;
  /** The name of the constant's type, which is in the same package. */
  readonly type: string;
  readonly value: string;
  /**
   * If this constant is defined as another constant (from any package), the name of that constant. `value` is
   * then ''.
   */
  readonly refersTo?: string;
  readonly comment: readonly string[];
}

export interface GoPackage {
  /** The import path, such as `k8s.io/api/apps/v1`. */
  readonly path: string;
  /**
   * From the marker `+groupName`, or else from the constant `GroupName`. Null when the package belongs to no
   * API group.
   */
  readonly group: string | null;
  readonly types: ReadonlyMap<string, GoStruct | GoAlias>;
  readonly constants: readonly GoConstant[];
}

/** The package name that stands for Go's built-in types. */
export const builtin = '';
