/** Reads the state that objects of many kinds have in common. Pure. */
import type { ObjectMeta } from '../schemas/generated/types/meta-v1.ts';

/** An object of any kind. It may be missing, as in the result of a lookup. */
export type WithMetadata = { readonly metadata?: ObjectMeta | undefined } | null | undefined;

interface WithConditions extends NonNullable<WithMetadata> {
  readonly status?:
    | {
        readonly conditions?:
          | readonly { type?: string | undefined; status?: string | undefined }[]
          | null
          | undefined;
      }
    | undefined;
}

/** Whether the object's deletion was requested. It still exists, until its finalizers are removed. */
export function isDeleted(object: WithMetadata): boolean {
  return object?.metadata?.deletionTimestamp !== undefined;
}

export function hasCondition(
  object: WithConditions | null | undefined,
  type: string,
  status = 'True',
): boolean {
  return object?.status?.conditions?.some((one) => one.type === type && one.status === status) ?? false;
}

/** Returns '' if the annotation is missing. */
export function annotationOf(object: WithMetadata, name: string): string {
  return object?.metadata?.annotations?.[name] ?? '';
}
