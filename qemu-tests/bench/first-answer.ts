/** `npm run bench -- first-answer`: measures the time from power-on until the application answers. */
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Lab } from '../../image/local/qemu/lab/lab.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import { requestPage } from '../../runtime/testing/page-load.ts';
import { readNumber, readWords, runCommand } from '../long-command.ts';
import { buildRecipe, trivet } from '../trivet-command.ts';

const help = `npm run bench -- first-answer [options]

  --checkout DIR   also measure the image of another version of Trivet, from 0.4.0 on, in turns
  --rounds N       number of new machines for each image (default: 1)
  --cpus N         CPUs of the machine (default: 2)
  --log            print the machine's log after each start
`;
/** By then, the machine has finished its start, and has saved what it needs for the next one. */
const restMilliseconds = 20_000;

async function measure(checkout: string, image: string, cpus: number, withLog: boolean): Promise<void> {
  const lab = Lab.open({ image: openImage(image) });
  try {
    const { pagePort: port } = (await lab.addGateway(1)).forwards[0]!;
    const machine = await lab.addMachine();
    for (const start of ['first start', 'after a power cut']) {
      const startedAt = performance.now();
      await machine.powerOn({ extraArguments: ['-smp', String(cpus)] });
      const patience = { limitSeconds: 900, pauseMilliseconds: 250, report: () => machine.report() };
      await waitUntil({ what: 'the page answers', ...patience }, () => requestPage({ port }, 1_000));
      const seconds = (performance.now() - startedAt) / 1_000;
      process.stdout.write(`${seconds.toFixed(1).padStart(7)} s  ${start}, ${checkout}\n`);
      await pause(restMilliseconds);
      if (withLog)
        process.stdout.write(
          await trivet(['logs', 'system', '--lines', '5000', '--socket', machine.adminSocket]),
        );
      await machine.cutPower();
    }
  } finally {
    await lab.close();
  }
}

runCommand('bench first-answer', async () => {
  const { checkout, ...flags } = readWords(process.argv.slice(2), {
    checkout: { type: 'string' },
    rounds: { type: 'string', default: '1' },
    cpus: { type: 'string', default: '2' },
    log: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  });
  if (flags.help) return void process.stdout.write(help);
  const [cpus, rounds] = [readNumber('cpus', flags.cpus, 1, 16), readNumber('rounds', flags.rounds, 1, 99)];
  const recipe = path.join(import.meta.dirname, 'first-answer.yaml');
  const images = new Map<string, string>();
  for (const one of ['.', checkout ?? []].flat().map((name) => path.resolve(name)))
    images.set(
      one,
      await buildRecipe(recipe, { checkout: one, outputDirectory: 'out/first-answer', quiet: true }),
    );
  for (let round = 0; round < rounds; round += 1)
    for (const [one, image] of images) await measure(one, image, cpus, flags.log);
});
