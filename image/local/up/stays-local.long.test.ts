/**
 * The nodes' inner addresses must not be dialled on the computer's own network. The workstation is a network
 * namespace without a way out, whose kernel counts each attempt to reach another address than loopback.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import t from 'tap';
import { runtimeCommand } from '../../../runtime/testing/commands.ts';
import { until } from '../../../runtime/testing/until.ts';
import { addresses } from './cluster-plan.ts';
import { withNodes } from './testing/up-cluster.ts';
import { openWorkstation } from './testing/workstation.ts';

t.setTimeout(600_000);

t.test('commands at a forwarded port use only forwarded ports', withNodes, async (t) => {
  // Fill the cache first, because the namespace reaches no mirror.
  const outside = openWorkstation(t);
  await outside.up('--offline', '--name', `warm${process.pid}`);
  await outside.trivet('down', '--all');
  const holder = spawn('unshare', ['--net', 'sh', '-c', 'ip link set lo up && echo && exec cat']);
  t.teardown(() => void holder.kill());
  await once(holder.stdout, 'data');
  const prefix = ['nsenter', `--net=/proc/${holder.pid}/ns/net`];
  const countAttempts = (): number => {
    const [names, values] = readFileSync(`/proc/${holder.pid}/net/snmp`, 'utf8').split('\n');
    return Number(values!.split(' ')[names!.split(' ').indexOf('OutNoRoutes')]);
  };
  const { up, trivet, kubectl, kubeconfig } = openWorkstation(t, { prefix });
  const { nodes, keys } = await up('--offline', '--nodes', '2', '--name', `stay${process.pid}`);
  const at = ['--server', nodes[0]!.server, '--keys', keys];
  const before = countAttempts();

  const operatorKey = readFileSync(`${keys}/operator.key`, 'base64');
  t.notOk(readFileSync(kubeconfig, 'utf8').includes(operatorKey), 'the kubeconfig of up has its own key');
  t.match(
    (await trivet('status', '--node', 'node-2', ...at)).out,
    /this node: node-2 .*\nleader: +\S+ +127\./,
  );
  t.match(await trivet('config', '--node', 'node-2', ...at), { code: 0 });
  t.match(await trivet('kubeconfig', '--out', kubeconfig, '--force', ...at), { code: 0 });
  t.notMatch(readFileSync(kubeconfig, 'utf8'), /192\.168\./);
  t.match(await kubectl(['get', 'nodes']).catch(String), /node-2 +Ready/);
  t.match((await trivet('nodes', ...at)).out, nodes[1]!.server);
  t.notMatch((await trivet('clusters', '--keys', keys)).out, /192\.168\./);
  t.match((await trivet('status', '--node', 'node-2', '--keys', keys)).out, /this node: node-2 /);

  // Another user has the key, but no list of the ports.
  const other = runtimeCommand.with({
    prefix,
    env: { ...process.env, XDG_STATE_HOME: t.testdir({}), TRIVET_SERVER: nodes[0]!.server },
  });
  t.match(await other.run(['status', '--node', 'node-2', '--keys', keys]), {
    code: 1,
    err: /is a forwarded port/,
  });
  t.match((await other.run(['kubeconfig', '--keys', keys])).err, /names only node-1/);
  t.equal(countAttempts() - before, 0, 'no command has dialled another address');
});

t.test('packets for a node that is off do not reach the computer’s network', withNodes, async (t) => {
  // A stranger on that network has the address of node-2.
  const address = addresses.ofNode(1);
  const stranger = `require('net').createServer(() => console.log('connected')).listen(7443, '${address}', console.log)`;
  const script = `ip link set lo up && ip address add ${address} dev lo && exec "$0" -e "$1"`;
  const holder = spawn('unshare', ['--net', 'sh', '-c', script, process.execPath, stranger]);
  t.teardown(() => void holder.kill());
  await once(holder.stdout, 'data');
  let said = '';
  holder.stdout.on('data', (text) => (said += text));
  const { up, trivet } = openWorkstation(t, { prefix: ['nsenter', `--net=/proc/${holder.pid}/ns/net`] });
  await up('--nodes', '3', '--name', `leak${process.pid}`);
  t.match(await trivet('machines', 'off', 'node-2'), { code: 0 });
  await until('the others miss it', async () => /node-2 offline/.test((await trivet('status')).out), 60);
  t.equal(said, '');
});
