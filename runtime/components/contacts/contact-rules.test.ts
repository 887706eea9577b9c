/** Tests the rules with real pods' links, in a network namespace without a way out. */
import t from 'tap';
import { startMachines, whyNoMachines } from '../../kubernetes/network/testing/machines.ts';
import { contactRules, noContactRules, readContacts } from './contact-rules.ts';

t.test('only a connection that the server agrees to counts', { skip: whyNoMachines() }, async (t) => {
  const [node] = await startMachines(t, [
    { addresses: [], pods: [{ pods: '10.42.1.0/24', node: '10.42.1.1' }] },
  ]);
  const nft = async (input: string) => (await node!.ask({ operation: 'nft', input })).text ?? '';
  await nft(contactRules);
  const addresses: string[] = [];
  for (const name of ['a', 'b']) {
    await node!.startPod(name);
    addresses.push(/inet ([\d.]+)/.exec(await node!.run(`ip -n ${name} -4 address show eth0`))![1]!);
  }
  const [client, server] = addresses as [string, string];
  const read = (address: string, isProbed = true) => readContacts(nft, [address], isProbed);
  await node!.get(`${server}:81`, 'a');
  t.match(await node!.get(`${server}:8080`), /^b /);
  const none = { wasCalled: false, called: [] };
  t.strictSame([await read(client), await read(server)], [none, none], 'a closed port, and a probe');
  t.has(await read(server, false), { wasCalled: true });
  await node!.get(`${server}:8080`, 'a');
  t.strictSame(await read(client), { wasCalled: false, called: [server] });
  t.strictSame(await read(server), { wasCalled: true, called: [] });
  await nft(noContactRules);
  await t.rejects(read(client));
});
