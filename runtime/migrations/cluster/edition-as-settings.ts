/**
 * A cluster that began with 0.1.0 or 0.2.0 has two other defaults than later ones. They become settings,
 * because a changed default would cut its pods off without a trial.
 */
import { firstEditionDefaults, lastEdition } from '../../base/previous-version.ts';
import { editionKey, readEdition } from '../../cluster/previous-records.ts';
import { readSettings, settingsKeyOf } from '../../cluster/settings.ts';
import { encodeSettings, parseSettings } from '../../config/cluster-settings.ts';
import type { ClusterMigration } from '../migration.ts';

export const editionAsSettings: ClusterMigration = {
  name: 'edition-as-settings',
  protocol: 2,
  run: async ({ member: { replica, store, settings } }) => {
    const { view } = replica.machine;
    if (readEdition(view) >= lastEdition) return;
    // A setting would hide the value that a recipe has.
    const kept = Object.entries(firstEditionDefaults)
      .filter(([name]) => settings.now.base.cluster[name as keyof typeof firstEditionDefaults] === undefined)
      .map(([name, value]) => [`cluster.${name}`, value]);
    const [key, { text, revision }] = [settingsKeyOf('settings'), readSettings(view)];
    const value = Buffer.from(encodeSettings({ ...Object.fromEntries(kept), ...parseSettings(text) }));
    const { succeeded } = await store.transact({
      compare: [{ target: 'modifyRevision', key, is: revision }],
      success: [
        { operation: 'put', key, value },
        { operation: 'put', key: editionKey, value: Buffer.from(String(lastEdition)) },
      ],
    });
    if (!succeeded) throw new Error('The settings have changed meanwhile.');
  },
};
