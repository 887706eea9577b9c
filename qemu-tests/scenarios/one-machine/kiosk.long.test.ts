/** The example `kiosk` shows its page on a screen, and takes clicks. A screenshot is saved in out/kiosk/. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { copyOperatorKey } from '../../kubectl-command.ts';
import { inspectSite, patiently, reachNode } from '../testing/operated-site.ts';
import { calm, formingLimitSeconds, stageImage, stageLab } from '../testing/stage.ts';

t.setTimeout(3_600_000);

/** The colours of the example's index.html. */
const [blue, green, white] = [0x14508c, 0x1e783c, 0xffffff];

const image = await stageImage('recipes/examples/kiosk/kiosk.yaml');
const lab = stageLab(t, image, { ...calm, direct: true, memoryMebibytes: 2_048 });
const gateway = await lab.addGateway(1);
const machine = await lab.addMachine();
const hardware = ['virtio-vga', 'qemu-xhci', 'usb-tablet,id=tablet'];
await machine.powerOn({ extraArguments: hardware.flatMap((device) => ['-device', device]) });
await waitForCluster([machine], formingLimitSeconds);
const node = await reachNode({ lab, gateway, keys: copyOperatorKey(lab.directory) }, machine);

t.test('the page fills the screen, and a click changes it', async (t) => {
  t.teardown(async () => {
    if (t.passing()) return;
    await machine.saveScreen(path.join(lab.directory, 'screen.png'), 'png');
    t.comment(await node.kubectl('logs', 'deployment/browser').catch(String));
    await inspectSite(t, { lab, nodes: [node] });
  });
  await untilPage('the page is shown', blue);
  await machine.saveScreen(path.join(path.dirname(image.file), 'screen.png'), 'png');
  await machine.click();
  await untilPage('the page has taken the click', green);
  t.equal(await readRestarts(), '0');

  await machine.unplug('tablet');
  await untilPage('the browser has restarted without the tablet', blue);
  const restarts = await readRestarts();
  await machine.plug({ driver: 'usb-tablet', id: 'tablet' });
  await patiently('the browser restarts', async () => ((await readRestarts()) === restarts ? null : true));
  await untilPage('the browser has restarted with the tablet', blue);
  await machine.click();
  await untilPage('the page has taken a click of the new tablet', green);
});

function readRestarts(): Promise<string> {
  const field = '{.items[*].status.containerStatuses[0].restartCount}';
  return node.kubectl('get', 'pods', '--selector=app=browser', `--output=jsonpath=${field}`);
}

/** Waits until the screen has white text on this background. */
async function untilPage(what: string, background: number): Promise<void> {
  await patiently(what, async () => {
    const pixels = await readScreen();
    const shareOf = (colour: number) => pixels.filter((pixel) => pixel === colour).length / pixels.length;
    return shareOf(background) > 0.95 && shareOf(white) > 0.003 ? true : null;
  });
}

/** Returns each pixel as 0xRRGGBB. */
async function readScreen(): Promise<Uint32Array> {
  const file = path.join(lab.directory, 'screen.ppm');
  await machine.saveScreen(file, 'ppm');
  const bytes = readFileSync(file);
  const rgb = bytes.subarray(bytes.indexOf('\n255\n') + '\n255\n'.length);
  return Uint32Array.from({ length: rgb.length / 3 }, (_, index) => rgb.readUIntBE(index * 3, 3));
}
