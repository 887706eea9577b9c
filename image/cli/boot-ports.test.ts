/** Runs the router of `trivet boot`, with a socket on the switch in the place of the machines. */
import { mkdtempSync, rmSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { until } from '../../runtime/testing/until.ts';
import { openGateway } from '../local/qemu/lab/gateway.ts';
import { encodeFrame, FrameReader, lengthBytes } from '../local/qemu/switch/frames.ts';
import { bytesOf, decodePacket, encodeUdp } from '../local/qemu/switch/testing/packets.ts';
import { VirtualSwitch } from '../local/qemu/switch/virtual-switch.ts';
import { parsePublishedPort } from '../local/up/published-ports.ts';
import { publishPorts } from './boot-ports.ts';

t.setTimeout(180_000);

/** A DHCPDISCOVER (RFC 2131). */
function discover(mac: Buffer): Buffer {
  const message = Buffer.alloc(300);
  message.set([1, 1, mac.length]);
  message.set(mac, 28);
  message.set([99, 130, 83, 99, 53, 1, 1, 255], 236);
  const all = { mac: Buffer.alloc(6, 255), ip: bytesOf('255.255.255.255') };
  return encodeFrame(encodeUdp({ mac, ip: bytesOf('0.0.0.0') }, all, { from: 68, to: 67 }, message));
}

t.test('a machine is found by its lease, and a published port can move to another', async (t) => {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
  await using closing = new AsyncDisposableStack();
  closing.defer(() => rmSync(directory, { recursive: true }));
  const network = closing.adopt(new VirtualSwitch({ directory }), (one) => one.close());
  const published = [parsePublishedPort('0:30080')];
  const gateway = await openGateway(await network.addPort('router'), 2, null, { published });
  closing.defer(() => gateway.close());
  const card = net.connect(await network.addPort('n1')).on('error', () => {});
  const [reader, searched] = [new FrameReader(), new Set<string>()];
  card.on('data', (chunk: Buffer) => {
    const packets = reader.push(chunk).map((frame) => decodePacket(frame.subarray(lengthBytes)));
    for (const packet of packets) if (packet?.kind === 'arp') searched.add(packet.wanted.join('.'));
  });
  const lease = await until('the router offers an address', async () => {
    card.write(discover(Buffer.from('525400000001', 'hex')));
    return network.leaseOf('n1') ?? null;
  });
  t.equal(lease, '10.77.0.11');

  const { ports, leadTo } = closing.use(await publishPorts(published, gateway, directory));
  leadTo(gateway.forwards[1]!);
  const visit = async () => {
    net.connect(ports[0]!.port, '127.0.0.1').on('error', () => {});
    return searched.has('10.77.0.12');
  };
  await t.resolves(until('the router looks for the second machine', visit));
});
