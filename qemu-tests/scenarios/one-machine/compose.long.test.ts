/** The example `sensor-log` serves on a machine without a way out, and again after a power cut. */
import path from 'node:path';
import t from 'tap';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../../image/local/qemu/machine/image.ts';
import { copySensorLog, publishReading } from '../../../image/local/up/testing/sensor-log/copy-example.ts';
import { buildRecipe } from '../../trivet-command.ts';
import { calm, stageDirectory, stageLab } from '../testing/stage.ts';

const timeout = 5_400_000;
t.setTimeout(timeout);

t.test('a Compose project runs on a booted image', { timeout }, async (t) => {
  const directory = stageDirectory(t);
  const recipe = await copySensorLog(directory, 'target: cloud\n');
  const image = openImage(
    await buildRecipe(recipe, { outputDirectory: path.join(directory, 'out'), quiet: true }),
  );
  const lab = stageLab(t, image, { ...calm, direct: true, memoryMebibytes: 1536 });
  const published = [1883, 8080].map((nodePort) => ({ protocol: 'tcp' as const, nodePort }));
  const [mqtt = 0, http] = (await lab.addGateway(1, null, { published })).forwards[0]!.publishedPorts;
  const machine = (await lab.startMachines(1))[0]!;
  const wait = (what: string, look: () => Promise<boolean>) =>
    t.resolves(
      waitUntil(
        { what, limitSeconds: 1_500, pauseMilliseconds: 5_000 },
        async () => (await look().catch(() => false)) || null,
      ),
      what,
    );
  const shows = (pattern: RegExp) =>
    wait(`the page matches ${pattern}`, async () =>
      pattern.test(
        await (await fetch(`http://127.0.0.1:${http}`, { signal: AbortSignal.timeout(30_000) })).text(),
      ),
    );
  const publish = (topic: string, value: string) =>
    wait(`the broker takes ${topic}`, () => publishReading(mqtt, topic, value).then(() => true));
  await publish('sensors/oven', '180');
  await shows(/oven: 180/);
  await machine.cutPower();
  await machine.powerOn();
  await publish('sensors/fridge', '4');
  await shows(/fridge: 4.*oven: 180/s);
});
