import t from 'tap';
import { sampleCopy, sampleRecord } from '../../storage/testing/samples.ts';
import { newVolume } from '../../storage/volume-object.ts';
import { nodeOfBoth } from './plan-volumes.ts';

const on = (nodes: string, writer: string | null = null) =>
  newVolume('volume', {}, sampleRecord({ copies: [...nodes].map((node) => sampleCopy(node)), writer }));
const isOnline = () => true;

t.test('a snapshot is finished on a node that has a copy of both volumes', async (t) => {
  t.equal(nodeOfBoth(on('ac'), on('cb'), isOnline), 'c', 'after the old program has left the source');
  t.equal(nodeOfBoth(on('ac', 'a'), on('cb'), isOnline), 'c', 'after it has moved to the other node');
  t.equal(nodeOfBoth(on('ab', 'b'), on('ab'), isOnline), 'b', 'the writer need not give way');
  t.equal(
    nodeOfBoth(on('ab'), on('ab'), (node) => node !== 'a'),
    'b',
  );
  t.equal(nodeOfBoth(on('ab'), on('cd'), isOnline), undefined);
});
