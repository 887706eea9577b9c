import t from 'tap';
import { buildTree, hashBlockBytes, hashBlocks, saltOf } from './hash-tree.ts';
import { sha256 } from './testing/update.ts';

t.test('buildTree makes the same tree as veritysetup', async (t) => {
  // 300 blocks, so that the tree has two levels. The digests are from veritysetup 2.7.5 with this salt:
  // veritysetup format --salt=0123456789abcdef DATA HASHES
  const content = Buffer.concat(Array.from({ length: 300 }, (_, i) => Buffer.alloc(hashBlockBytes, i % 256)));
  const salt = Buffer.from('0123456789abcdef', 'hex');
  const tree = buildTree(hashBlocks(content, salt), salt);
  t.equal(tree.length, 4 * hashBlockBytes);
  t.equal(sha256(tree), '48b7d34fca2026deadd072cd9908ec9171aab108aba3538256f9faf6d6e00b8d');
  t.equal(
    hashBlocks(tree.subarray(0, hashBlockBytes), salt).toString('hex'),
    '7e17e03f6e5937500ba5e8de5faa369208f90e50935976915981da70f4d1d7e9',
    'the digest of the top block is the root hash',
  );
});

t.test('saltOf reads the salt of a superblock, and returns null for other blocks', async (t) => {
  const block = Buffer.alloc(hashBlockBytes);
  t.equal(saltOf(block), null);
  block.write('verity\0\0', 'latin1');
  block.writeUInt16LE(2, 80);
  block.set([0xab, 0xcd], 88);
  t.same(saltOf(block), Buffer.from([0xab, 0xcd]));
  t.equal(saltOf(block.subarray(0, 100)), null);
  block.writeUInt16LE(257, 80);
  t.equal(saltOf(block), null, 'a salt has at most 256 bytes');
});
