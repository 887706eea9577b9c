/**
 * The parts of Docker's behaviour that need the privileged helper work inside its sandbox: a service gets
 * the resolver and its ulimits, and keeps its own files through a power cut.
 */
import { writeFileSync } from 'node:fs';
import t from 'tap';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../../image/local/qemu/machine/image.ts';
import { buildRecipe } from '../../trivet-command.ts';
import { calm, stageDirectory, stageLab } from '../testing/stage.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);

const script = `echo x >> /starts; sync; mkdir -p /www
until nslookup -type=a web. 127.0.0.11; do sleep 1; done
echo "starts $(wc -l < /starts), files $(ulimit -n), locked $(ulimit -l)" > /www/index.html
exec httpd -f -p 8080 -h /www`;
const web = {
  command: ['sh', '-c', script.replaceAll('$', '$$$$')],
  image: 'trivet.local/web:1',
  ports: ['8080:8080'],
  ulimits: { nofile: 1234, memlock: -1 },
};

t.test('a service has Docker’s resolver, its ulimits and its own files', { timeout }, async (t) => {
  const directory = stageDirectory(t);
  const images = [{ name: 'web', debian: ['busybox-static'], command: ['/usr/bin/busybox'] }];
  const recipe = { extends: 'cloud-x86_64', cluster: { expect: 1 }, compose: 'compose.yaml', images };
  writeFileSync(`${directory}/compose.yaml`, JSON.stringify({ services: { web } }));
  writeFileSync(`${directory}/web.yaml`, JSON.stringify(recipe));
  const built = await buildRecipe(`${directory}/web.yaml`, {
    outputDirectory: `${directory}/out`,
    quiet: true,
  });
  const lab = stageLab(t, openImage(built), { ...calm, direct: true });
  const { forwards } = await lab.addGateway(1, null, { published: [{ protocol: 'tcp', nodePort: 8080 }] });
  const machine = (await lab.startMachines(1))[0]!;
  const readPage = () =>
    waitUntil({ what: 'the service answers', limitSeconds: 1_500, pauseMilliseconds: 5_000 }, () =>
      fetch(`http://127.0.0.1:${forwards[0]!.publishedPorts[0]}`, { signal: AbortSignal.timeout(30_000) })
        .then((answer) => answer.text())
        .catch(() => null),
    );
  t.equal(await readPage(), 'starts 1, files 1234, locked unlimited\n');
  await machine.cutPower();
  await machine.powerOn();
  t.equal(await readPage(), 'starts 2, files 1234, locked unlimited\n');
});
