/**
 * Shares informers between all controllers: one for each combination of resource and `part`. An informer is
 * opened when a controller first asks for it. One with `keep` is not shared.
 */
import type { Listed } from '../api-client.ts';
import type { Resource } from '../object-ref.ts';
import { type Informer, type InformerOptions, openInformer } from './informer.ts';

export type Part = Pick<Listed, 'metadataOnly' | 'fieldSelector'> & Pick<InformerOptions, 'keep'>;

/** The compiler refuses to read the fields that an informer with `metadataOnly` has dropped. */
interface OnlyMetadata {
  readonly spec?: never;
  readonly status?: never;
  readonly metadata: { readonly labels?: never; readonly annotations?: never };
}

export interface Informers {
  of(resource: Resource, part: Part & { readonly metadataOnly: true }): Informer<OnlyMetadata>;
  of<Type>(resource: Resource<Type>, part?: Part): Informer<Type>;
}

export function openInformers(options: Omit<InformerOptions, 'of'>): Informers {
  const open = new Map<string, Informer>();
  return {
    of: ({ group, version, resource }: Resource, { keep, ...part }: Part = {}) => {
      const { metadataOnly = false, fieldSelector = '' } = part;
      const key = [group, version, resource, metadataOnly, fieldSelector].join('/');
      const known = open.get(key);
      if (known !== undefined && !keep) return known as Informer<never>;
      const of: Listed = { group, version, resource, namespace: '', ...part };
      const informer = openInformer({ ...options, of, keep });
      if (!keep) open.set(key, informer);
      return informer as Informer<never>;
    },
  };
}
