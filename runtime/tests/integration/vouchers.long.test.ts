/**
 * Runs agents as processes. Some are configured as if they had booted from a memory card that a factory wrote
 * as part of a batch. The voucher on a card allows its machine to join the cluster.
 */
import { generateKeyPairSync } from 'node:crypto';
import t, { type Test } from 'tap';
import type { VouchersAnswer } from '../../admin/protocol.ts';
import { EnrolmentLinks } from '../../cluster/enrolment/enrolment.ts';
import { formatBatchKey } from '../../cluster/vouchers/format/batch-key.ts';
import { encodeClaim, encodeManifest, signManifest } from '../../cluster/vouchers/format/manifest.ts';
import { issueVoucher, parseVoucher } from '../../cluster/vouchers/format/voucher.ts';
import { proveVoucher } from '../../cluster/vouchers/proof.ts';
import { parseEndpoint } from '../../peers/address-book.ts';
import { deriveSecretKeys } from '../../peers/secret.ts';
import { until } from '../../testing/until.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const secret = 'a secret for tests, long enough';

/** Issues the vouchers of a batch, as the factory does. */
class Batch {
  readonly #key = generateKeyPairSync('ed25519').privateKey;
  readonly #batch = '0a1b2c3d';
  readonly key = formatBatchKey(this.#key);

  voucher(kind: 'device' | 'claim' = 'device', cluster = 'test'): string {
    const fields = { kind, batch: this.#batch, cluster, name: null, serial: null };
    return issueVoucher(this.#key, fields).secretText;
  }

  /** Returns the `cluster` section that a card with this voucher would have. */
  card(voucher: string | undefined): Record<string, unknown> {
    return { name: 'test', secret, expect: 3, voucher, enrolment: { vouchers: [this.key] } };
  }

  claim(vouchers: readonly string[]): string {
    const devices = vouchers.map((text) => {
      const { id, name, serial, fingerprint } = parseVoucher(text)!;
      return { id, name, serial, fingerprint };
    });
    const text = encodeManifest({
      format: 1,
      batch: this.#batch,
      cluster: 'test',
      key: this.key,
      created: '2026-01-02T03:04:05Z',
      devices,
    });
    return encodeClaim(text, signManifest(text, this.#key), this.voucher('claim'));
  }
}

async function vouchers(node: TestNode, params: object): Promise<VouchersAnswer> {
  return (await node.request('vouchers', { ...params })) as VouchersAnswer;
}

/** Lists the vouchers. Repeats a failed request, because a new member does not know a leader immediately. */
function list(node: TestNode): Promise<VouchersAnswer> {
  return until('the vouchers are listed', () => vouchers(node, { action: 'list' }));
}

async function reasonOf(node: TestNode): Promise<string> {
  return (await node.status()).reason ?? '';
}

function idOf(voucher: string): string {
  return parseVoucher(voucher)!.id;
}

/**
 * Starts three machines with cards from one batch, and lets them form a cluster. Also creates nodes with the
 * `cluster` sections that `others` returns, but does not start them.
 */
async function startCards(
  t: Test,
  others: (batch: Batch, used: readonly string[]) => Record<string, unknown>[],
) {
  const batch = new Batch();
  const own = [batch.voucher(), batch.voucher(), batch.voucher()];
  const sections = [...own.map((voucher) => batch.card(voucher)), ...others(batch, own)];
  const nodes = await makeNodes(t, { size: sections.length, clusterOf: (i) => sections[i] });
  for (const node of nodes.slice(0, 3)) node.start();
  return { batch, own, cards: nodes.slice(0, 3), others: nodes.slice(3), first: nodes[0]! };
}

t.test(
  'machines with cards of one batch form a cluster that refuses copied, missing and foreign vouchers',
  async (t) => {
    const foreign = new Batch();
    const { batch, own, cards, others, first } = await startCards(t, (mine, used) => [
      mine.card(used[1]),
      foreign.card(foreign.voucher()),
      { name: 'test', secret, expect: 3 },
      mine.card(undefined),
      { ...mine.card(foreign.voucher()) },
      mine.card(mine.voucher('device', 'another')),
    ]);
    // Start the other machines at the same time, to check that they do not disturb the formation of the
    // cluster.
    for (const node of others.slice(1)) node.start();
    await untilHighlyAvailable(cards);
    const ids = await Promise.all(cards.map(async (node) => (await node.info()).id));
    const used = await until('all three vouchers are used', async () => {
      const now = await list(cards[1]!);
      return now.vouchers.length === 3 ? now : null;
    });
    t.same(used.vouchers.map(({ id }) => id).sort(), own.map(idOf).sort());
    t.same(used.vouchers.map(({ usedBy }) => usedBy).sort(), [...ids].sort());
    t.same(
      used.keys.map(({ key }) => key),
      [batch.key],
    );
    others[0]!.start();
    const expected = [
      new RegExp(`voucher ${idOf(own[1]!)} of this machine was used by .* \\(node ${ids[1]}\\)`),
      /The cluster [0-9a-f]{16} at .* is ignored: it was started by a machine of another batch/,
      /admits only machines with a voucher .*, and this machine has none/,
      /admits only machines with a voucher .*, and this machine has none/,
      /belongs to another batch \(key [0-9a-f]{32}\)/,
      /is for the cluster "another", and this cluster is "test"/,
    ];
    for (const [i, text] of expected.entries())
      await until(`machine ${i} reports ${text}`, async () => text.test(await reasonOf(others[i]!)));
    for (const node of others) t.equal((await node.status()).self.state, 'blank');
    t.equal((await first.status()).nodes.length, 3);
    t.notMatch(
      others[0]!.output,
      own[1]!.split('.').at(-1)!,
      'the log does not contain the private key of the voucher',
    );
    // An operator can admit a machine without a valid voucher.
    const late = await others[3]!.info();
    await first.request('nodes.enrolment', { action: 'approve', node: late.id });
    await until('the machine is a member', async () => (await others[3]!.status()).self.state === 'member');
  },
);

t.test('machines with cards of a batch do not join the cluster of a machine without a card', async (t) => {
  const batch = new Batch();
  const cards = [batch.card(batch.voucher()), batch.card(batch.voucher())];
  const alone = { name: 'test', secret, expect: 1 };
  const nodes = await makeNodes(t, { size: 3, clusterOf: (i) => [alone, ...cards][i] });
  nodes[0]!.start();
  await until(
    'the machine without a card has formed a cluster',
    async () => (await nodes[0]!.status()).self.state === 'member',
  );
  for (const node of nodes.slice(1)) node.start();
  await until('the machines with cards have found that machine and each other', async () => {
    const [a, b] = [await reasonOf(nodes[1]!), await reasonOf(nodes[2]!)];
    return [a, b].every((text) =>
      /2 of 3 nodes found.*The cluster \S+ at \S+ is ignored: it does not show that a machine with a voucher/.test(
        text,
      ),
    );
  });
  t.equal((await nodes[0]!.status()).nodes.length, 1);
});

t.test(
  'only one of a hundred machines with the same voucher joins, and a copied proof is refused',
  async (t) => {
    const { batch, cards, first } = await startCards(t, () => []);
    await untilHighlyAvailable(cards);
    await until('all three vouchers are used', async () => (await list(first)).vouchers.length === 3);
    const voucher = parseVoucher(batch.voucher())!;
    const endpoints = cards.map((node) => parseEndpoint(node.address, 0)!);
    const keys = deriveSecretKeys('test', secret);
    const links = Array.from({ length: 100 }, () => new EnrolmentLinks(keys));
    t.teardown(() => {
      for (const link of links) link.close();
    });
    const outcomes = await Promise.allSettled(
      links.map((link, i) => {
        const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
        const pem = publicKey.export({ format: 'pem', type: 'spki' }).toString();
        const proof = proveVoucher(voucher, 'test', pem);
        return link.enrol(endpoints[i % 3]!, {
          name: `m${i}`,
          publicKey: pem,
          address: ':1',
          version: '1',
          proof,
        });
      }),
    );
    t.equal(outcomes.filter(({ status }) => status === 'fulfilled').length, 1);
    const refusals = outcomes.flatMap((one) => (one.status === 'rejected' ? [String(one.reason)] : []));
    t.same(
      refusals.filter((text) => !/was used by .*node [0-9a-f]{16}/.test(text)),
      [],
    );
    t.equal((await first.status()).nodes.length, 4);
    // A machine cannot join with the proof that another machine has sent.
    const [thief, victim] = [0, 1].map(() => {
      const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
      return publicKey.export({ format: 'pem', type: 'spki' }).toString();
    }) as [string, string];
    const proof = proveVoucher(parseVoucher(batch.voucher())!, 'test', victim);
    const stolen = { name: 'thief', publicKey: thief, address: ':1', version: '1', proof };
    await t.rejects(
      links[0]!.enrol(endpoints[0]!, stolen),
      /the voucher that this machine shows is not its own/,
    );
  },
);

t.test('vouchers can be refused and allowed, and removing a machine affects no other voucher', async (t) => {
  const batch = new Batch();
  const own = Array.from({ length: 5 }, () => batch.voucher());
  const nodes = await makeNodes(t, { size: 5, clusterOf: (i) => batch.card(own[i]) });
  const [lost, spare] = [nodes[3]!, nodes[4]!];
  for (const node of nodes.slice(0, 3)) node.start();
  await untilHighlyAvailable(nodes);
  const id = idOf(own[3]!);
  t.match(
    (await vouchers(nodes[1]!, { action: 'refuse', id })).vouchers.find((one) => one.id === id),
    {
      state: 'refused',
    },
  );
  lost.start();
  await until('the machine reports that its voucher was refused', async () =>
    (await reasonOf(lost)).includes(`${id} of this machine was refused`),
  );
  await t.rejects(
    vouchers(nodes[0]!, { action: 'refuse', id: idOf(own[0]!) }),
    /which is a member.*remove-node/,
  );
  await t.rejects(vouchers(nodes[0]!, { action: 'allow', id: idOf(own[0]!) }), /is not refused/);
  await t.rejects(vouchers(nodes[0]!, { action: 'refuse', id: 'xyz' }), /12 digits/);
  await vouchers(nodes[2]!, { action: 'allow', id });
  await until('the machine is a member', async () => (await lost.status()).self.state === 'member');
  await nodes[0]!.request('node.remove', { node: (await lost.info()).id });
  spare.start();
  await until(
    'a machine with another card is admitted',
    async () => (await spare.status()).self.state === 'member',
  );
  // The voucher of the removed machine still counts as used.
  await lost.stop('SIGKILL');
  t.match(
    (await list(spare)).vouchers.find((one) => one.id === id),
    { state: 'used', usedByName: null },
  );
});

t.test(
  'a cluster can adopt a batch of cards, and the cards still work after the CA is replaced',
  async (t) => {
    const batch = new Batch();
    const [first, second] = [batch.voucher(), batch.voucher()];
    const nodes = await makeNodes(t, {
      size: 6,
      clusterOf: (i) =>
        [undefined, undefined, undefined, batch.card(first), undefined, batch.card(second)][i],
    });
    for (const node of nodes.slice(0, 3)) node.start();
    await untilHighlyAvailable(nodes);
    const [member, , , card, stranger, later] = nodes as [
      TestNode,
      TestNode,
      TestNode,
      TestNode,
      TestNode,
      TestNode,
    ];
    card.start();
    await until('the machine with the card does not trust the cluster yet', async () =>
      /is ignored/.test(await reasonOf(card)),
    );
    const claim = batch.claim([first, second]);
    await t.rejects(
      vouchers(member, { action: 'claim', claim: claim.replace(/"id/, '"ie') }),
      /The batch is not taken over: /,
    );
    const taken = await until('the cluster has adopted the batch', () =>
      vouchers(nodes[1]!, { action: 'claim', claim }),
    );
    t.match(taken, { claimed: '0a1b2c3d', vouchers: [{ state: 'never seen' }, { state: 'never seen' }] });
    await until(
      'the machine with the card is a member',
      async () => (await card.status()).self.state === 'member',
    );
    t.match((await list(card)).vouchers.map(({ state }) => state).sort(), ['never seen', 'used']);
    stranger.start();
    await until('the secret alone is not enough any more', async () =>
      /admits only machines with a voucher/.test(await reasonOf(stranger)),
    );
    await member.request('ca', { action: 'rotate' });
    await until('the old CA is no longer trusted', async () => {
      const { waitingFor } = (await member.request('ca', { action: 'status' })) as { waitingFor: unknown };
      return waitingFor === null;
    });
    later.start();
    await until(
      'a machine with another card accepts the chain of CAs',
      async () => (await later.status()).self.state === 'member',
    );
  },
);
