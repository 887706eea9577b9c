import t from 'tap';
import { firstRecord, objectToAdmission } from './admission.ts';

const anybody = { serial: null };

t.test('objectToAdmission admits any number of machines at any time if no window is set', async (t) => {
  t.equal(objectToAdmission({}, { ...firstRecord, admitted: 999 }, 1e9, anybody), null);
});

t.test('objectToAdmission limits the number of machines and the hours', async (t) => {
  const window = { nodes: 3, hours: 1 };
  t.equal(objectToAdmission(window, { ...firstRecord, admitted: 2 }, 3600, anybody), null);
  t.match(objectToAdmission(window, { ...firstRecord, admitted: 3 }, 0, anybody), /admits 3 machines/);
  t.match(objectToAdmission(window, firstRecord, 3601, anybody), /for one hour .* that time is over/);
  const reopened = { openedAt: 7200, admitted: 0, closed: null };
  t.equal(
    objectToAdmission(window, reopened, 7300, anybody),
    null,
    'reopening the window resets the count of machines and hours',
  );
});

t.test('objectToAdmission refuses all machines after a person or a removal closed the window', async (t) => {
  t.match(objectToAdmission({}, { ...firstRecord, closed: 'person' }, 0, anybody), /was closed/);
  t.match(objectToAdmission({}, { ...firstRecord, closed: 'removal' }, 0, anybody), /a node was removed/);
});

t.test('objectToAdmission admits only the listed serial numbers', async (t) => {
  const window = { serials: ['10000000a1b2c3d4'] };
  t.equal(objectToAdmission(window, firstRecord, 0, { serial: '10000000a1b2c3d4' }), null);
  t.match(objectToAdmission(window, firstRecord, 0, { serial: 'other' }), /this machine has other/);
  t.match(objectToAdmission(window, firstRecord, 0, anybody), /this machine has none/);
});
