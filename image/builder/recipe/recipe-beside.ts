/** Reads the recipe that the build has written beside an image. Any version of Trivet may have written it. */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { orNull } from '../../../runtime/base/or-null.ts';

/** The fields that `trivet flash` and `trivet boot` look at, without defaults. */
export interface RecipeBeside {
  readonly network?: { readonly wifi?: unknown; readonly secondUplink?: { readonly modem?: unknown } };
  readonly cluster?: {
    readonly name?: string;
    readonly secret?: unknown;
    readonly expect?: number;
    readonly enrolment?: { readonly nodes?: number; readonly serials?: readonly unknown[] };
  };
  readonly operators?: readonly { readonly key: string }[];
  readonly agent?: Readonly<
    Partial<Record<'api' | 'peers', { readonly port?: number; readonly enabled?: boolean }>>
  > & {
    readonly datastore?: { readonly heartbeatMilliseconds?: number; readonly electionMilliseconds?: number };
    readonly discovery?: { readonly addresses?: readonly unknown[] };
  };
}

/** Returns null if there is no readable recipe. */
export function readRecipeBeside(imageFile: string | null): RecipeBeside | null {
  const file = imageFile?.replace(/\.raw(\.zst)?$/, '.recipe.yaml');
  if (file === undefined || file === imageFile) return null;
  return orNull(() => parse(readFileSync(file, 'utf8')) as RecipeBeside | null);
}
