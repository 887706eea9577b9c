/**
 * The screen of a booted machine says "Working" only when its application answers. With
 * TRIVET_SCREENSHOTS=DIRECTORY, the test also takes the picture of the manual.
 */
import path from 'node:path';
import t from 'tap';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../../image/local/qemu/machine/image.ts';
import { writeShop } from '../../../runtime/tests/addons/testing/shop-site.ts';
import { buildRecipe } from '../../trivet-command.ts';
import { calm, formingLimitSeconds, stageDirectory, stageLab } from '../testing/stage.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);

t.test('the screen of a single machine', { timeout }, async (t) => {
  const directory = stageDirectory(t);
  const recipe = writeShop(directory, { cluster: { expect: 1 } });
  const image = openImage(
    await buildRecipe(recipe, { outputDirectory: path.join(directory, 'out'), quiet: true }),
  );
  const lab = stageLab(t, image, { ...calm, direct: true, memoryMebibytes: 1_024 });
  const published = [8080, 7080].map((nodePort) => ({ protocol: 'tcp' as const, nodePort }));
  const ports = (await lab.addGateway(1, null, { published })).forwards[0]!.publishedPorts;
  const machine = await lab.addMachine();
  let screen = '';
  machine.console.onLine((line) => {
    screen += /status \| (.*)/.exec(line)?.[1]?.concat('\n') ?? '';
  });
  await machine.powerOn({ extraArguments: ['-device', 'VGA'] });
  await waitUntil(
    { what: 'the screen says "Working"', limitSeconds: formingLimitSeconds, report: () => screen },
    async () => /^Working\napp: +running/m.test(screen) || null,
  );
  await machine.saveScreen(path.resolve(process.env.TRIVET_SCREENSHOTS ?? directory, 'screen.png'), 'png');
  const [shop, page] = await Promise.all(
    ports.map(async (port) => (await fetch(`http://127.0.0.1:${port}`)).text()),
  );
  t.equal(shop, 'open\n');
  t.match(page, /<h1>Working.*:8080/s);
  t.match(screen, /^uplink: +(connected to the router|only the local network)/m);
  t.comment(screen);
});
