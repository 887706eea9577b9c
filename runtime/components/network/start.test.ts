import { existsSync, rmSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { readTextIfPresent } from '../../base/files/durable.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { clock, until } from '../../kubernetes/controllers/testing/virtual-time.ts';
import { networkStateRecord } from '../../machine/network/network-state.ts';
import { pathsIn, wifiWith } from '../../machine/network/testing/fake-shop.ts';
import { RightsGuard } from '../runner/rights.ts';
import { openTestSite } from '../testing/test-site.ts';
import { planRequest } from './plan-request.ts';
import { rights, start } from './start.ts';

const fixed = (host: number) => [{ name: 'eth0', addresses: [`192.0.2.${host}/24`] }];

t.test('each machine gets its part of network.yaml, and the Wi-Fi that another one passes on', async (t) => {
  const site = await openTestSite(t, { isVirtual: true, namespaces: ['kube-system'] });
  const [one, other] = ['oslo-1', 'oslo-2'].map((name) => {
    const node = site.addNode(name);
    const paths = pathsIn(node.config.dataDirectory);
    const server = new RightsGuard('network', { rights }, node.context()).server(site.server);
    const { problems } = start(node.context({ server }), paths);
    /** Plays the machine's service. */
    const take = async (failure: string | null = null) => {
      const request = JSON.parse(await until('a request', () => readTextIfPresent(paths.request), 200));
      const outcome = failure ? { waiting: { request, tries: 1, failure } } : { accepted: request };
      writeFileSync(paths.state, networkStateRecord.encode({ ...networkStateRecord.empty, ...outcome }));
      rmSync(paths.request);
      return request;
    };
    return { paths, take, problems: problems! };
  }) as [Machine, Machine];
  const ref = { ...resources.secrets, namespace: 'kube-system', name: 'trivet-network' };
  const publish = (network: object) => {
    const stringData = { 'network.yaml': JSON.stringify(network) };
    const body = { apiVersion: 'v1', kind: 'Secret', metadata: { name: ref.name }, stringData };
    return site.client.patch(ref, { kind: 'apply', force: true, body });
  };
  const idle = async () => {
    await clock.advance(120_000);
    t.notOk(existsSync(one.paths.request) || existsSync(other.paths.request), 'nothing is requested');
  };
  await idle();

  const wifi = wifiWith('old password');
  await publish({ wifi, machines: [{ name: 'oslo-2', interfaces: fixed(12) }] });
  t.strictSame((await one.take()).fields, { wifi });
  t.strictSame((await other.take('The router did not answer.')).fields, { wifi, interfaces: fixed(12) });
  t.match(other.problems(), [{ code: 'NetworkChangeUndone', advice: /^The router did not answer/ }]);
  await idle();

  writeFileSync(one.paths.toPassOn, JSON.stringify(wifiWith('from the page')));
  for (const machine of [one, other])
    t.strictSame((await machine.take()).passedOn, wifiWith('from the page'));
  t.notOk(existsSync(one.paths.toPassOn));
  t.strictSame(other.problems(), []);

  await publish({ wifi: wifiWith('from head office') });
  for (const machine of [one, other])
    t.has(await machine.take(), { fields: { wifi: wifiWith('from head office') }, passedOn: null });

  await publish({ wifi: wifiWith('tiny') });
  await idle();
  t.match(one.problems(), [{ code: 'NetworkChangeRefused', advice: /password: must be 8 to 63/ }]);
  t.notMatch(JSON.stringify(one.problems()) + site.lines.join(), /tiny|old password|from the page/);
});

interface Machine {
  readonly paths: ReturnType<typeof pathsIn>;
  readonly take: (failure?: string) => Promise<Record<string, unknown>>;
  readonly problems: () => readonly object[];
}

t.test(
  'planRequest refuses a file that would give two machines one address, or forget a machine',
  async (t) => {
    const plan = (network: object, members = ['a', 'b']) =>
      planRequest(JSON.stringify(network), 'a', members);
    t.has(plan({ interfaces: fixed(11) }, ['a']), { fields: { interfaces: fixed(11) }, fault: null });
    t.match(plan({ interfaces: fixed(11) }), { fields: null, fault: /same address/ });
    t.match(
      plan({ machines: ['a', 'b'].map((name) => ({ name, interfaces: fixed(11) })) }).fault,
      /192.0.2.11 too/,
    );
    t.match(plan({ machines: [{ name: 'c' }] }).fault, /no machine "c": use a, b/);
    t.match(plan({ probes: ['example.net:99999'] }).fault, /HOST:PORT/);
    t.match(plan({ secondUplink: {} }).fault, /secondUplink/);
  },
);
