/** Tells whether the fleet's folders enable backups for a site, without rendering its configuration. */

import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { orNull } from '../../../runtime/base/or-null.ts';
import { readYaml, requireText } from '../../../runtime/config/read-yaml.ts';
import { objectAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import type { SiteEntry } from './fleet-directory.ts';
import { foldersOf } from './plan-configuration.ts';

/** The result reads each folder once. `trivet fleet apply` reports a file that cannot be read. */
export function backupsEnabledIn(directory: string): (site: Pick<SiteEntry, 'name' | 'labels'>) => boolean {
  const known = new Map<string, boolean | undefined>();
  const read = (folder: string): boolean | undefined => {
    const [name] = globSync('settings.*', { cwd: path.join(directory, folder) });
    const file = path.join(directory, folder, name ?? '');
    const settings = name && orNull(() => readYaml(requireText(readFileSync(file), file), file).value);
    const addons = objectAt(settings, 'addons');
    return Object.hasOwn(addons, 'backup') ? objectAt(addons, 'backup').enabled !== false : undefined;
  };
  return (site) =>
    foldersOf(site)
      .map((folder) => (known.has(folder) ? known : known.set(folder, read(folder))).get(folder))
      .findLast((one) => one !== undefined) ?? false;
}
