/** A new system disk and a new TPM beside an encrypted second disk, whose entry says `ifNotEmpty: erase`. */
import t from 'tap';
import { readStatus } from '../../../image/local/qemu/lab/observe.ts';
import { readSales, retry, stageCards, writeSales } from '../testing/new-card.ts';

const timeout = 5_400_000;
t.setTimeout(timeout);
const startWithCard = await stageCards(t, 'new-card-encrypted.yaml', true);

await t.test('the disk stays locked until an operator opens it', { timeout }, async (t) => {
  const old = await startWithCard('old');
  await old.inPod(writeSales);
  await old.machine.powerOff();

  const { machine, trivet, start, inPod } = await startWithCard('new');
  const [, uuid = ''] = await retry('status names the disk', async () =>
    /unlock-disk ([0-9a-f-]+)/.exec((await readStatus(machine)).warnings.join()),
  );
  await trivet('volumes', 'unlock-disk', uuid);
  await machine.powerOff();
  await start();
  t.equal(await inPod(readSales), '12\n34\n');
});
