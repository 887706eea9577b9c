import t from 'tap';
import { type FakeOptions, fakeMachine } from './testing/fake-machine.ts';
import { tryKernel } from './try-kernel.ts';

const inputs = { ip: ['ip'], nft: ['nft'], rules: '', hasUserspaceTunnel: true };
const failing = (command: string, output: string) => ({
  [`unshare --net --mount -- ${command}`]: { status: 1, output },
});
const noWireGuard = failing('ip link add one type wireguard', 'Error: Unknown device type.\n');
const noRules = failing(
  'nft',
  'rules:9:1-4: Error: Could not process rule: No such file or directory\n  dnat\n',
);

t.test('tryKernel names what is missing and the remedy, and leaves no file', async (t) => {
  const cases: readonly (readonly [NonNullable<FakeOptions['answers']>, RegExp])[] = [
    [failing('', 'unshare failed: Operation not permitted'), /cannot create namespaces.*not a container/],
    [failing('ip link add one type veth', 'Error: Unknown device type.'), /CONFIG_VETH/],
    [noWireGuard, /no WireGuard \(Error: Unknown device type\)\..*CONFIG_TUN/],
    [noRules, /kernel refuses .*\(Could not process rule: No such file or directory\)/],
    [{ ...noRules, 'nft --version': { output: 'nftables v0.9.8 (E.D.S.)' } }, /has nft 0\.9\.8.*1\.0\.6/],
    [failing('sh', 'mount: wrong fs type'), /\/var\/lib\/trivet.*ext4/],
  ];
  for (const [answers, message] of cases) {
    const machine = fakeMachine(t, { answers });
    const before = machine.list();
    t.match(tryKernel(machine, inputs).refusals, { length: 1, 0: message });
    t.same(machine.list(), before);
  }
});

t.test('tryKernel accepts a kernel without WireGuard, if a program can replace it', async (t) => {
  const machine = fakeMachine(t, { answers: noWireGuard });
  machine.write('/dev/net/tun', '');
  t.same(tryKernel(machine, inputs), { refusals: [], needsUserspaceTunnel: true });
  t.equal(tryKernel(machine, { ...inputs, hasUserspaceTunnel: false }).refusals.length, 1);
});
