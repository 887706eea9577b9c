import t from 'tap';
import { settableFields } from '../config/cluster-settings.ts';
import type { KeyValue } from '../datastore/state-machine/model.ts';
import type { StateView } from '../datastore/state-machine/reading.ts';
import { enrolmentKey, enrolmentRecord, readEnrolment } from './enrolment/records.ts';
import { keptByRecovery, keptByRestore } from './kept-records.ts';
import { predecessorsKey } from './members/roster.ts';
import { bytesOf } from './own-records.ts';
import { foundingEdition, readEdition } from './previous-records.ts';
import { readSettings, settingsKeyOf } from './settings.ts';
import { sharedParts } from './settings-keeper.ts';

function viewOf(...records: readonly Pick<KeyValue, 'key' | 'value'>[]): StateView {
  const get = (wanted: Uint8Array) => records.find(({ key }) => Buffer.compare(key, wanted) === 0) ?? null;
  return { get } as unknown as StateView;
}

function recover(old: StateView): StateView {
  const kept = [{ key: predecessorsKey, value: Buffer.from('[]') }, ...keptByRecovery(old)];
  return viewOf(...foundingEdition(viewOf(...kept)), ...kept);
}

t.test('a new cluster gets the newest edition, and a recovered one keeps its own', async (t) => {
  const founded = viewOf(...foundingEdition(viewOf()));
  t.same([founded, recover(founded), viewOf(), recover(viewOf())].map(readEdition), [1, 1, 0, 0]);
});

t.test('a recovered cluster keeps every setting, in every part', async (t) => {
  const text = JSON.stringify({ ...settableFields, ofLaterVersion: 1 });
  const recovered = recover(
    viewOf(...sharedParts.map((part) => ({ key: settingsKeyOf(part), value: Buffer.from(text) }))),
  );
  for (const part of sharedParts) t.equal(readSettings(recovered, part).text, text, part);
});

t.test('a restored cluster keeps all settings but those about the old machines', async (t) => {
  const value = Buffer.from('{"cluster.enrolment.serials":["a"],"node.disks":[],"roles.voters":5}');
  const restored = viewOf(...keptByRestore(viewOf({ key: settingsKeyOf('settings'), value })));
  t.equal(readSettings(restored).text, '{"roles.voters":5}');
});

t.test('closed enrolment stays closed, except for a window that only the lost machines had', async (t) => {
  for (const closed of ['person', 'removal', 'time', null] as const) {
    const old = viewOf({
      key: enrolmentKey,
      value: bytesOf(enrolmentRecord, { openedAt: 900, admitted: 3, closed }),
    });
    t.strictSame(readEnrolment(recover(old)).record, { openedAt: 0, admitted: 3, closed });
    t.equal(readEnrolment(viewOf(...keptByRestore(old))).record.closed, closed === 'time' ? null : closed);
  }
});
