/** Finds the fields in which several renderings of a chart differ. Pure. */

import { decode, fromUnicode } from '../../../../../runtime/components/manifests/apply/generated/text.ts';
import {
  isSecret,
  type Path,
  withoutStringData,
} from '../../../../../runtime/components/manifests/objects/edit-object.ts';
import type {
  Manifest,
  ParsedManifest,
} from '../../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { stringAt } from '../../../../../runtime/kubernetes/api/objects/read-path.ts';
import { varyingValues } from '../../differences.ts';

export type Rendering = readonly ParsedManifest[];
/** The bytes of one value in each rendering. */
export type Samples = readonly string[];

export interface VaryingField {
  /** The object in the first rendering, and its place there. */
  readonly object: Manifest;
  readonly index: number;
  readonly path: Path;
  /** Null outside of a Secret's data. */
  readonly key: string | null;
  /** Without the base64 of Secrets. Empty texts stand for other types. */
  readonly samples: Samples;
}

export function findVarying(renderings: readonly Rendering[]): readonly VaryingField[] {
  const longest = renderings.reduce((a, b) => (b.length > a.length ? b : a));
  return longest.flatMap(({ object }, index) => {
    const forms = renderings.map((one) => one[index] && withoutStringData(one[index].object));
    return varyingValues(forms).map(({ path }) => {
      const key = isSecret(object) && path[0] === 'data' && path.length === 2 ? path[1]! : null;
      const samples = forms.map((form) => (key ? decode : fromUnicode)(stringAt(form, ...path)));
      return { object, index, path, key, samples };
    });
  });
}

export function varies(samples: readonly unknown[]): boolean {
  return samples.some((one) => one !== samples[0]);
}
