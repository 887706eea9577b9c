/** Rehearses updates on three local nodes with the manual's commands, and asks the application each time. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { until } from '../../../../runtime/testing/until.ts';
import { openCache } from '../../../base/cache/cache.ts';
import { readLocalRecipe } from '../read-local-recipe.ts';
import { withNodes } from '../testing/up-cluster.ts';
import { openWorkstation } from '../testing/workstation.ts';
import { writeLocalUpdate } from './pack-version.ts';

const timeout = 1_800_000;
t.setTimeout(timeout);

/** The page lists each version that has started, from a claim of the class `replicated`. */
const recipeOf = (version: number, healthSeconds: number) => `
extends: cloud-x86_64
name: kitchen
version: "${version}"
addons: { storage: { enabled: true } }
update: { healthSeconds: ${healthSeconds} }
release: { trialSeconds: 30, stableSeconds: 5 }
images: [{ name: menu, reference: "trivet.local/menu:${version}", debian: [busybox-static], command: [/usr/bin/busybox] }]
manifests: [menu.yaml]
`;
const manifestsOf = (version: number, script: string) => `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: menu }
spec: { storageClassName: replicated, accessModes: [ReadWriteOnce], resources: { requests: { storage: 64Mi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: menu }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: menu } }
  template:
    metadata: { labels: { app: menu } }
    spec:
      terminationGracePeriodSeconds: 1
      volumes: [{ name: data, persistentVolumeClaim: { claimName: menu } }]
      containers:
        - name: menu
          image: trivet.local/menu:${version}
          command: [/usr/bin/busybox, sh, -c, "${script}"]
          volumeMounts: [{ name: data, mountPath: /data }]
          readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 2, timeoutSeconds: 5 }
---
apiVersion: v1
kind: Service
metadata: { name: menu }
spec: { type: NodePort, selector: { app: menu }, ports: [{ port: 8080, nodePort: 30080 }] }
`;

t.test('local nodes with slots do what machines do', { ...withNodes, timeout }, async (t) => {
  const { up, trivet, kubectl } = openWorkstation(t);
  const folder = t.testdir();
  const recipe = `${folder}/kitchen.yaml`;
  const write = (version: number, { before = '', healthSeconds = 60 } = {}) => {
    const script = `${before} printf ${version} >>/data/index.html; exec httpd -f -p 8080 -h /data`;
    writeFileSync(recipe, recipeOf(version, healthSeconds));
    writeFileSync(`${folder}/menu.yaml`, manifestsOf(version, script));
  };
  const run = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await trivet(...words);
    if (code !== 0) throw new Error(`trivet ${words.join(' ')}: ${out}${err}`);
    return out.trim();
  };
  const build = () => run('build', recipe, '--local', '--out', folder);
  write(1);
  const { ports, nodes, skipped, logs } = await up(
    recipe,
    '--slots',
    '--nodes',
    '3',
    '--offline',
    '-p',
    '0:30080',
  );
  const readPage = async () =>
    (await fetch(`http://127.0.0.1:${ports[0]!.port}/`, { signal: AbortSignal.timeout(5_000) })).text();
  const page = () => until('the page is served', readPage, 180);
  const systemOf = async (node: string) =>
    JSON.parse(await run('update', 'status', '--json', '--node', node));
  const untilAllRun = async (version: string) => {
    for (const { name } of nodes)
      await until(
        `${name} runs ${version}`,
        async () => {
          const system = await systemOf(name);
          return system.version === version && system.state === 'good';
        },
        300,
      );
    await run('status', '--wait-ha');
  };
  const factOf = (node: string, field: string) =>
    kubectl(['get', 'node', node, '-o', `jsonpath={.status.nodeInfo.${field}}`]);
  const step = (title: string, act: (t: Test) => Promise<void>) =>
    t.test(title, { timeout, skip: !t.passing() && 'an earlier step has failed' }, act);

  await step('a replicated PVC binds with one copy', async (t) => {
    t.equal(await page(), '1');
    t.ok(skipped.includes('the second copy of replicated volumes'));
    t.match(await trivet('up', recipe), { code: 2, err: /trivet build .* --local/ });
  });

  await step('a good update reaches all nodes', async (t) => {
    write(2);
    t.comment(await run('update', 'install', await build(), '--all'));
    await untilAllRun('2');
    t.has(await systemOf('node-1'), { slot: 'b', other: { version: '1', state: 'good' } });
    t.match(await page(), /^1+2+$/);
  });

  await step('a crashing application is rolled back, with its node', async (t) => {
    write(3, { before: 'exit 1;' });
    const failed = await trivet('update', 'install', await build(), '--all');
    t.comment(failed.out + failed.err);
    t.match(failed, { code: 1, err: /menu/ });
    await untilAllRun('2');
    t.match(await page(), /^1+2+$/);
  });

  await step('a version whose agent crashes falls back after three tries', async (t) => {
    write(4, { healthSeconds: 20 });
    const good = await readLocalRecipe(openCache(), recipe);
    const agent = `${folder}/agent`;
    cpSync(good.agent, agent, { recursive: true });
    const code = readFileSync(`${agent}/trivet.cjs`, 'utf8');
    writeFileSync(`${agent}/trivet.cjs`, `${code}\n;if (process.argv[2] === 'agent') process.exit(1);`);
    const update = await writeLocalUpdate({ ...good, agent }, folder);
    t.has(await trivet('update', 'install', update, '--wait', '--node', 'node-2'), { code: 1 });
    await untilAllRun('2');
    t.has(await systemOf('node-2'), { other: { version: '4', state: 'failed' } });
    t.equal(readFileSync(`${logs}/node-2-system.log`, 'utf8').match(/Starting version 4/g)?.length, 3);
    t.match(await page(), /^1+2+$/);
  });

  await step('a reboot gives a new boot ID, and keeps the earlier log', async (t) => {
    const before = await factOf('node-1', 'bootID');
    await run('reboot', '--node', 'node-1');
    await until('node-1 is back', async () => (await factOf('node-1', 'bootID')) !== before);
    t.equal((await run('logs', '--node', 'node-1')).match(/the Kubernetes API listens/g)?.length, 1);
    t.match(await run('logs', '--previous', '--node', 'node-1'), /The node goes down: reboot/);
    t.notMatch(await run('status', '--wait-ha'), /without a shutdown/);
  });

  await step('after a power cut, a node reports when it has started itself', async (t) => {
    await run('machines', 'off', 'node-1');
    const minute = new Date().toISOString().slice(0, 16).replace('T', ' ');
    await run('machines', 'on', 'node-1');
    const findStart = async () =>
      /started at (.*) UTC without a shutdown/.exec((await trivet('status', '--node', 'node-1')).out)?.[1];
    const started = await until('node-1 reports its restart', findStart);
    t.ok(started >= minute, `${started} is not before ${minute}`);
    await run('status', '--wait-ha');
  });

  await step('a node that leaves and is reset joins again with a blank disk', async (t) => {
    await page();
    const holder = await kubectl(['get', 'pods', '-o', 'jsonpath={.items[0].spec.nodeName}']);
    const { name } = nodes.findLast((one) => one.name !== holder)!;
    const before = await factOf(name, 'machineID');
    t.comment(await run('leave', '--confirm', name, '--node', name));
    const findId = () =>
      /trivet nodes approve (\w+)/.exec(readFileSync(`${logs}/${name}-agent.log`, 'utf8'))?.[1];
    await run('nodes', 'approve', await until('it asks for approval, as a machine does', findId));
    await until(
      `${name} is new`,
      async () => {
        // A removal replaces the CA, which ends the kubeconfig.
        await run('kubeconfig', '--merge');
        return (await factOf(name, 'machineID')) !== before;
      },
      180,
    );
    await untilAllRun('2');
    t.match(await page(), /^1+2+$/);
  });
});
