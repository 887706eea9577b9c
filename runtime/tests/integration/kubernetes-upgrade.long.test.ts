/**
 * Three members begin with 0.2.0, take 0.5.0 and switch to Kubernetes 1.36. Then they are updated under
 * writes, and one falls back.
 */
import type { ChildProcess } from 'node:child_process';
import { closeSync, openSync, readFileSync, rmSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import t from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import type { LocalNode } from '../../../image/local/up/local-node.ts';
import { destroyNode } from '../../../image/local/up/testing/backup-site.ts';
import { operatorWords } from '../../../image/local/up/testing/local-commands.ts';
import { upCluster, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { killInside } from '../../base/private-host/private-host.ts';
import { version } from '../../base/version.ts';
import { Command } from '../../testing/command.ts';
import { runtimeCommand } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { unpackReleasedProgram } from './testing/released.ts';

const timeout = 1_500_000;
t.setTimeout(timeout);

const receipt = (name: string): string =>
  JSON.stringify({ apiVersion: 'example.net/v1', kind: 'Receipt', metadata: { name } });

t.test(
  'a site that began with 0.2.0 is updated from 0.5.0 unchanged',
  { ...withNodes, timeout },
  async (t) => {
    const { nodes, kubectl, endpoints, paths } = await upCluster(t, 3);
    const [first, second, third] = nodes as [LocalNode, LocalNode, LocalNode];
    const at = (node: LocalNode): string =>
      `--server=https://127.0.0.1:${endpoints[nodes.indexOf(node)]!.apiPort}`;
    const { run } = runtimeCommand.with({ suffix: operatorWords({ endpoints, paths }) });
    const trivet = (...words: string[]) => run(words).then(({ out, err }) => out + err);
    const untilShown = (read: () => Promise<string>, wanted: string) =>
      until(
        `"${wanted}" is shown`,
        async () => {
          const text = await read().catch(String);
          if (text.includes(wanted)) return text;
          await pause(1_000);
          throw new Error(text);
        },
        120,
      );
    const untilRuns = (node: LocalNode, wanted: string) =>
      untilShown(() => kubectl(['get', 'node', node.name, at(node)]), wanted);
    const released = new Map<LocalNode, ChildProcess>();
    const runReleased = async (node: LocalNode, name: '0.2.0' | '0.5.0'): Promise<void> => {
      const before = released.get(node);
      await (before === undefined ? node.killProgram('agent') : killInside(before));
      const log = openSync(`${paths.logs}/${node.name}-${name}.log`, 'a');
      const words = ['agent', '--config', '/var/trivet.json'];
      released.set(
        node,
        node.host.spawn(`/var/trivet-${releasedCommits[name]}`, words, ['ignore', log, log]),
      );
      closeSync(log);
    };
    const update = async (node: LocalNode): Promise<void> => {
      await killInside(released.get(node)!);
      released.delete(node);
      node.startProgram('agent');
      await untilRuns(node, `v1.36.4+trivet.${version}`);
    };
    const readObjects = async (): Promise<unknown> => {
      const kinds = 'crd,sts,deploy,rs,ds,controllerrevisions,pods,pvc,pv,svc,netpol,roles';
      // From 1.34 on, JSON leaves out a time that is not set.
      const { items } = JSON.parse(
        await kubectl(['get', kinds, '-o', 'json']),
        (_, value) => value ?? undefined,
      );
      // Like upstream, and unlike 0.2.0, the API names the kind of a claim template in its answers.
      for (const { spec } of items)
        for (const template of spec?.volumeClaimTemplates ?? [])
          Object.assign(template, { apiVersion: 'v1', kind: 'PersistentVolumeClaim' });
      return items.map(
        ({ metadata, spec, rules, status }: Record<string, Record<string, { containerID?: string }[]>>) => [
          metadata?.name,
          metadata?.uid,
          spec ?? rules,
          status?.containerStatuses?.[0]?.containerID,
        ],
      );
    };

    t.match(await kubectl(['get', '--raw', '/version']), 'v1.36.', 'a new cluster serves 1.36');
    await Promise.all(nodes.map((node) => destroyNode(node)));
    for (const node of nodes) {
      for (const name of ['0.2.0', '0.5.0'] as const)
        if (unpackReleasedProgram(t, releasedCommits[name], node.disk) === null) return;
      await node.start();
      await runReleased(node, '0.2.0');
    }
    rmSync(`${paths.keys}/known-clusters`, { recursive: true });
    // This version's command line does not talk to 0.2.0.
    const previous = new Command('trivet', [`${first.disk}/trivet-${releasedCommits['0.5.0']}`]);
    const words = [
      'kubeconfig',
      '--force',
      '--out',
      paths.kubeconfig,
      ...operatorWords({ endpoints, paths }),
    ];
    await until('the site gives a kubeconfig', () =>
      previous.output([...words, '--api-port', String(endpoints[0]!.apiPort)]).then(() => true),
    );
    for (const node of nodes) await untilRuns(node, ' Ready');
    await kubectl(
      ['apply', '-f', '-'],
      readFileSync(`${import.meta.dirname}/testing/upgraded-site.yaml`, 'utf8'),
    );
    await kubectl(['rollout', 'status', 'sts/till', 'deploy/shop', 'ds/scanner']);
    const before = await readObjects();
    const acknowledged: string[] = [];
    let isWriting = true;
    const writing = (async () => {
      for (let count = 0; isWriting && t.passing(); count += 1) {
        await kubectl(
          ['create', '--validate=false', '-f', '-', at(nodes[count % 3]!)],
          receipt(`r${count}`),
        ).then(
          () => acknowledged.push(`r${count}`),
          () => {},
        );
        await pause(300);
      }
    })();

    for (const node of nodes) {
      await runReleased(node, '0.5.0');
      await untilRuns(node, 'trivet.0.5.0');
    }
    await untilShown(() => trivet('status'), 'trivet upgrade-kubernetes');
    const listed = await trivet('upgrade-kubernetes');
    t.comment(listed);
    t.strictSame(listed.match(/(?<=^ {2})[^:]+/gm), [
      'Deployment default/shop',
      'NetworkPolicy default/sloppy',
      'Role default/terminal',
    ]);
    t.match(await trivet('upgrade-kubernetes', '--confirm', 'test'), 'now serves Kubernetes 1.36');
    for (const node of nodes) await untilRuns(node, 'v1.36.');
    await untilShown(() => kubectl(['get', 'ipaddresses']), 'services/default/shop');

    await update(first);
    await update(second);
    await runReleased(second, '0.5.0');
    await untilRuns(second, 'trivet.0.5.0');
    await update(third);
    await update(second);
    const stateful = ['get', '--raw', '/apis/apps/v1/namespaces/default/statefulsets/till'];
    await untilShown(() => kubectl(stateful), '"template":{"metadata":{"labels"');
    // This pod shows that the controllers have run after the migration.
    await kubectl([
      'create',
      'job',
      'later',
      '-n',
      'kube-public',
      '--image=trivet.local/busybox:1',
      '--',
      'sh',
      '-c',
      'true',
    ]);
    await kubectl(['wait', 'job/later', '-n', 'kube-public', '--for=condition=Complete', '--timeout=120s']);
    await kubectl(['label', 'netpol,sts,deploy,ds,pods,pvc,svc', '--all', 'still=writable']);
    t.strictSame(await readObjects(), before, 'no object and no container has changed');
    t.equal(await kubectl(['exec', 'till-0', '--', 'sh', '-c', 'cat /data/starts']), 'x');
    t.match(await trivet('config', 'set', 'api.version', '1.32'), 'serves only Kubernetes 1.36');
    isWriting = false;
    await writing;
    const stored = (await kubectl(['get', 'receipts', '-o', 'jsonpath={..metadata.name}'])).split(' ');
    t.ok(acknowledged.length > 10, `${acknowledged.length} writes`);
    t.strictSame(
      acknowledged.filter((name) => !stored.includes(name)),
      [],
    );
  },
);
