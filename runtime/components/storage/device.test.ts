import t from 'tap';
import { readDevice } from './device.ts';

const counters = '    ns:0 nr:376 dw:444 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:';
const text = `version: 8.4.11 (api:1/proto:86-101)

 1: cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   s-----
${counters}0
 2: cs:Unconfigured

471: cs:SyncTarget ro:Secondary/Primary ds:Inconsistent/UpToDate C r-----
${counters}28
`;

t.test('readDevice finds a device by its whole number', async (t) => {
  t.has(readDevice(text, 1), { connection: 'StandAlone', isPrimary: true, isFrozen: true });
  t.has(readDevice(text, 471), {
    isPeerPrimary: true,
    disk: 'Inconsistent',
    isFrozen: false,
    outOfSyncBytes: 28_672,
  });
  t.same([readDevice(text, 2), readDevice(text, 71), readDevice('', 1)], [null, null, null]);
});
