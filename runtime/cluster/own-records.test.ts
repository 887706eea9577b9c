import t from 'tap';
import type { StateView } from '../datastore/state-machine/reading.ts';
import type { NodeId } from '../raft/types.ts';
import { readEnrolment } from './enrolment/records.ts';
import { readRemoved, removedKey } from './members/roster.ts';
import { readVoucher } from './vouchers/records.ts';

t.test('a damaged record admits nobody', async (t) => {
  const id = 'a'.repeat(16) as NodeId;
  const item = { key: removedKey(id), value: Buffer.from('{"id'), modifyRevision: 7 };
  const view = { get: () => item, items: () => [item] } as unknown as StateView;
  t.strictSame(readRemoved(view), [{ id, name: id }]);
  t.match(readEnrolment(view), { record: { closed: 'person' }, revision: 7 });
  t.match(readVoucher(view, '1a2b-3c4d-5e6f'), { record: { refused: true }, revision: 7 });
});
