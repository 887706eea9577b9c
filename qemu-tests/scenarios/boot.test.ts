/** The scenario of `npm test`: a built image starts through its firmware, and serves a page. */
import t from 'tap';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { findPages } from '../demo/page.ts';
import { returnLimitSeconds, stageImage, stageLab, waitForConsole } from './testing/stage.ts';

const timeout = 2_400_000;
t.setTimeout(timeout);

t.test('an image boots, founds a cluster, and serves the page of its recipe', { timeout }, async (t) => {
  const lab = stageLab(t, await stageImage('qemu-tests/scenarios/testing/small-alone.yaml'), {
    direct: false,
  });
  const gateway = await lab.addGateway(1);
  const machine = await lab.addMachine();
  await machine.powerOn();
  await waitForConsole(machine, /the Kubernetes API listens/, returnLimitSeconds);
  const [page] = await findPages(gateway, [machine]);
  const visit = async () =>
    (await fetch(`http://127.0.0.1:${page!.port}/`, { signal: AbortSignal.timeout(10_000) })).text();
  const limit = { what: 'the page is served', limitSeconds: returnLimitSeconds, pauseMilliseconds: 2_000 };
  t.equal(await waitUntil(limit, visit), 'version 2');
  t.has(await machine.request('update.status'), { version: '2', slot: 'a', state: 'good' });
});
