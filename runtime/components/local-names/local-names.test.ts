import { decode, encode, type StringAnswer } from 'dns-packet';
import t from 'tap';
import { fakeClock } from '../../testing/fake-clock.ts';
import { ownedNames, planNames, planPodNames, withFallback, withProbed } from './plan-names.ts';
import { Responder } from './responder.ts';

const names = new Map([['shop.local', { addresses: ['192.0.2.200'], isShared: false }]]);
const question = encode({ id: 7, questions: [{ name: 'Shop.local', type: 'A' }] });

function describe(bytes: Uint8Array): string {
  const { type, id, answers } = decode(Buffer.from(bytes));
  return [type, id, ...(answers as StringAnswer[]).map(({ data, ttl }) => `${data} ${ttl}`)].join(' ');
}

function open() {
  const [clock, sent] = [fakeClock(), [] as string[]];
  const send = (bytes: Uint8Array): void => void sent.push(describe(bytes));
  const responder = new Responder(send, clock);
  const run = async (seconds: number): Promise<string[]> => {
    for (let second = 0; second < seconds; second += 1) {
      responder.tick(names);
      await clock.advance(1_000);
    }
    return sent.splice(0);
  };
  return { responder, run, send };
}

t.test('planNames gives floating addresses on every node, and a node address only on its node', async (t) => {
  const ingress = (host: string, ...all: string[]) => ({
    spec: { rules: [{ host }] },
    status: { loadBalancer: { ingress: all.map((ip) => ({ ip })) } },
  });
  const planned = planNames({
    cluster: { name: 'edge', address: '192.0.2.100' },
    ingresses: [
      ...['shop.local', 'edge.local', '*.shop.local', 'shop.example.net'].map((host) =>
        ingress(host, '192.0.2.200'),
      ),
      ingress('till.local', '192.0.2.1', '192.0.2.2'),
      ingress('pending.local'),
    ],
    nodeAddresses: new Set(['192.0.2.1', '192.0.2.2']),
    ownAddresses: ['192.0.2.2'],
  });
  t.strictSame(Object.fromEntries(planned), {
    'shop.local': { addresses: ['192.0.2.200'], isShared: false },
    'edge.local': { addresses: ['192.0.2.100'], isShared: false },
    'till.local': { addresses: ['192.0.2.2'], isShared: true },
  });
});

t.test('Responder probes, announces, answers once a second, and withdraws', async (t) => {
  const { responder, run, send } = open();
  const answer = 'response 0 192.0.2.200 120';
  t.strictSame(await run(9), ['query 0', 'query 0', answer, answer]);
  for (const bytes of [question.subarray(0, 15), question, question]) responder.receive(bytes, false, null);
  responder.receive(question, false, send);
  responder.tick(new Map());
  t.strictSame(await run(0), [answer, 'response 7 192.0.2.200 10', 'response 0 192.0.2.200 0']);
});

t.test('Responder leaves a name to another device, until that device is gone', async (t) => {
  const { responder, run } = open();
  const other = encode({
    type: 'response',
    answers: [{ name: 'shop.local', type: 'A', ttl: 120, data: '192.0.2.9' }],
  });
  await run(1);
  responder.receive(other, true, null);
  t.strictSame(responder.warnings(), [], 'a member is no rival');
  responder.receive(other, false, null);
  responder.receive(question, false, null);
  t.strictSame(await run(60), []);
  t.match(responder.warnings(), [/shop\.local belongs to the device at 192\.0\.2\.9/]);
  t.equal((await run(3)).at(-1), 'response 0 192.0.2.200 120');
  t.strictSame(responder.warnings(), []);
});

t.test('a name leads to the node while its floating address is outside of the network', async (t) => {
  const usual = { addresses: ['192.168.77.200'], isShared: false };
  const answer = (floating: string[], network: string) =>
    withFallback(new Map([['shop.local', usual]]), new Set(floating), [network, '169.254.1.1/16']).get(
      'shop.local',
    );
  t.same(answer(usual.addresses, '192.168.78.11/24'), { addresses: ['192.168.78.11'], isShared: true });
  t.same(answer(usual.addresses, '192.168.77.11/24'), usual);
  t.same(answer([], '192.168.78.11/24'), usual, 'another load balancer may route it');
});

t.test('pods get the cluster address of the ingress, unless the name leads elsewhere', async (t) => {
  const statusOf = (ip: string) => ({ loadBalancer: { ingress: [{ ip }] } });
  const [own, other, floating, foreign] = ['192.0.2.1', '192.0.2.2', '192.0.2.200', '192.0.2.201'];
  const resolve = (address: string, ofService = floating) =>
    planPodNames(
      {
        cluster: { name: 'edge' },
        ingresses: [{ spec: { rules: [{ host: 'shop.local' }] }, status: statusOf(address) }],
        nodeAddresses: new Set([own, other]),
        ownAddresses: [own],
      },
      { spec: { clusterIPs: ['10.96.0.80'] }, status: statusOf(ofService) },
    ).get('shop.local');
  t.strictSame(
    [own, floating, other, foreign].flatMap((one) => resolve(one)),
    [own, '10.96.0.80', other, foreign],
  );
  t.strictSame(resolve(own, own), ['10.96.0.80']);
});

t.test('pods get a new name after its probes, and never the name of a device', async (t) => {
  const { responder, run } = open();
  const all = ['scales.local', 'shop.local'];
  let owned: ReadonlySet<string> = new Set();
  const step = (): string => {
    responder.tick(withProbed(new Map(), all));
    owned = ownedNames(all, owned, (name) => responder.ownerOf(name));
    return [...owned].join();
  };
  const answerOf = (name: string) =>
    encode({ type: 'response', answers: [{ name, type: 'A', ttl: 120, data: '192.0.2.9' }] });
  t.equal(step(), '');
  responder.receive(answerOf('scales.local'), false, null);
  t.strictSame([step(), step(), step()], ['', 'shop.local', 'shop.local']);
  t.notMatch((await run(0)).join(), /response/, 'a node without an address for the name only probes');
  responder.receive(answerOf('shop.local'), false, null);
  t.equal(step(), '');
  t.strictSame([...ownedNames(all, null, () => null)], all, 'a restart of the agent takes no name away');
});
