/**
 * Plans the CNI configuration list. Service meshes append their own plugins to this file, so the agent owns
 * only its own entry. Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { orNull } from '../../../base/or-null.ts';
import { listAt, stringAt } from '../../api/objects/read-path.ts';

const listSchema = z.looseObject({ plugins: z.array(z.looseObject({ type: z.string() })) });
type PluginList = z.infer<typeof listSchema>;

/**
 * @param before the text of the file; null if there is none
 * @returns the new text; null if the file is correct
 */
export function planPluginList(before: string | null, own: PluginList['plugins'][number]): string | null {
  const list = orNull(() => listSchema.parse(JSON.parse(before ?? '')));
  const chained = (list?.plugins ?? []).filter(({ type }) => type !== own.type);
  const wanted = { cniVersion: '1.0.0', name: 'trivet', ...list, plugins: [own, ...chained] };
  return isDeepStrictEqual(wanted, list) ? null : JSON.stringify(wanted, null, 2);
}

/** Returns the types of all plugins in a CNI configuration besides Trivet's, also among Multus' delegates. */
export function otherPluginsOf(text: string | null): ReadonlySet<string> {
  const typesIn = (part: unknown): readonly string[] => [
    stringAt(part, 'type'),
    ...[...listAt(part, 'plugins'), ...listAt(part, 'delegates')].flatMap(typesIn),
  ];
  const types = orNull(() => typesIn(JSON.parse(text ?? '')));
  return new Set(types?.filter((type) => type !== '' && type !== 'trivet'));
}
