import t from 'tap';
import { fitAddons } from './fit-addons.ts';

/** The slot has 100 bytes, and each addon needs 20. */
async function fit(ownBytes: number, enabledAddons: string[], addons = ['monitoring', 'backup']) {
  const warnings: string[] = [];
  const { kept } = await fitAddons(
    { slotBytes: 100, enabledAddons },
    addons.map((addon) => ({ addon })),
    async (images) => ({
      kept: images.map(({ addon }) => addon),
      root: { dataBytes: ownBytes + 20 * images.length },
    }),
    (text) => warnings.push(text),
  );
  return { kept, warnings };
}

t.test('fitAddons leaves out only as much as necessary, and names the line that keeps it', async (t) => {
  t.same(await fit(50, []), { kept: ['monitoring', 'backup'], warnings: [] });
  const tight = await fit(51, []);
  t.same(tight.kept, ['monitoring']);
  t.match(tight.warnings, ['addons: { backup: {} }']);
  t.same((await fit(90, [])).kept, []);
});

t.test('fitAddons never leaves out an enabled addon', async (t) => {
  t.same((await fit(90, ['backup'])).kept, ['backup']);
  await t.rejects(fit(0, ['monitoring'], []), /without --lock/);
  t.match((await fit(0, [], [])).warnings, ['without --lock', 'without --lock']);
});
