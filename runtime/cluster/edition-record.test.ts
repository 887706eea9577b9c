import t from 'tap';
import type { StateView } from '../datastore/state-machine/reading.ts';
import { editionToKeep, foundingEdition, readEdition, settingsToRestore } from './edition-record.ts';
import { predecessorsKey } from './members/roster.ts';
import { readSettings, settingsKeyOf } from './settings.ts';

function viewOf(...records: ReturnType<typeof editionToKeep>): StateView {
  const get = (wanted: Uint8Array) => records.find(({ key }) => Buffer.compare(key, wanted) === 0) ?? null;
  return { get } as unknown as StateView;
}

function recover(old: StateView): StateView {
  const kept = [{ key: predecessorsKey, value: Buffer.from('[]') }, ...editionToKeep(old)];
  return viewOf(...foundingEdition(viewOf(...kept)), ...kept);
}

t.test('a new cluster gets the newest edition, and a recovered one keeps its own', async (t) => {
  const founded = viewOf(...foundingEdition(viewOf()));
  t.same([founded, recover(founded), viewOf(), recover(viewOf())].map(readEdition), [1, 1, 0, 0]);
});

t.test('a recovered cluster keeps the settings that override its edition', async (t) => {
  const value = Buffer.from('{"cluster.localCopy":"off","roles.voters":5}');
  const recovered = recover(viewOf({ key: settingsKeyOf('settings'), value }));
  t.equal(readSettings(recovered).text, '{"cluster.localCopy":"off"}');
});

t.test('a restored cluster keeps all settings but those about the old machines', async (t) => {
  const value = Buffer.from('{"cluster.enrolment.serials":["a"],"node.disks":[],"roles.voters":5}');
  const restored = viewOf(...settingsToRestore(viewOf({ key: settingsKeyOf('settings'), value })));
  t.equal(readSettings(restored).text, '{"roles.voters":5}');
});

t.test('a recovered cluster still denies external IPs, and keeps its sources', async (t) => {
  const text = '{"api.denyServiceExternalIPs":true,"manifests.sources":[]}';
  t.equal(
    readSettings(recover(viewOf({ key: settingsKeyOf('settings'), value: Buffer.from(text) }))).text,
    text,
  );
});
