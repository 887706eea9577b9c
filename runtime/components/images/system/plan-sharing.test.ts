import t from 'tap';
import { chooseUnused } from '../../../kubernetes/node/images/choose-unused.ts';
import type { SiteImage } from '../store/record.ts';
import type { Held } from './calls.ts';
import { planSharing, type SurveyedNode } from './plan-sharing.ts';
import { wantedBy } from './wanted-images.ts';

const [name, platform] = ['trivet.local/web:1', 'linux/amd64'];
const held = (place: Held['place'], version: string): Held => ({
  name,
  place,
  version,
  id: `id-${version}`,
  ...(place === 'copy' && { digest: version }),
});
const node = (node: string, ...images: Held[]): SurveyedNode => ({ node, platform, images });
const recordOf = (version: string) => ({
  name,
  manifests: [version],
  blobs: [],
  platforms: [platform],
  system: { id: `id-${version}`, version },
});
const plan = (nodes: SurveyedNode[], records: SiteImage[] = [], isComplete = true) =>
  planSharing([name], { nodes, silent: [], isComplete }, records)
    .map(
      ({ id, lacking, packers, record }) =>
        `${id} from [${packers}] to [${lacking}]${record ? ' recorded' : ''}`,
    )
    .join();

t.test('planSharing copies only to nodes whose slots lack the image', async (t) => {
  const nodes = [node('a', held('running', '1')), node('b', held('other', '1'))];
  t.equal(plan(nodes), 'id-1 from [] to []');
  t.equal(plan([...nodes, node('c')]), 'id-1 from [a,b] to [c]');
  t.equal(plan([...nodes, { ...node('c'), platform: 'linux/arm64' }]), 'id-1 from [] to []');
  t.equal(plan([...nodes, node('c')], [{ ...recordOf('1'), system: undefined }]), '', 'a loaded image wins');
});

t.test('planSharing keeps a record while a node may depend on it', async (t) => {
  const [a, records] = [node('a', held('running', '1')), [recordOf('1')]];
  t.equal(plan([a, node('b', held('copy', '1'))], records), 'id-1 from [] to [] recorded');
  t.equal(plan([a], records), 'id-1 from [] to []');
  t.equal(plan([a], records, false), 'id-1 from [] to [] recorded');
  t.equal(plan([a, node('b')], records), 'id-1 from [a] to [b] recorded', 'a restored site packs it again');
  t.equal(plan([node('b')], records), '', 'nobody waits for a record without a source');
});

t.test('planSharing gives a tag the content of the newest running system', async (t) => {
  const [a, b] = [node('a', held('running', '9')), node('b', held('running', '10'))];
  t.equal(plan([a, b, node('c', held('copy', '9'))], [recordOf('9')]), 'id-10 from [b] to [c] recorded');
  t.equal(plan([a, node('c', held('copy', '10'))], [recordOf('10')], false), 'id-10 from [] to [] recorded');
  t.equal(plan([node('a', held('unproven', '3')), node('b', held('other', '1'))]), 'id-1 from [b] to [a]');
});

t.test('wantedBy lists the images that may start again', async (t) => {
  const pod = (image: string) => ({ spec: { containers: [{ image: `x.test/${image}` }] } });
  const objects = [
    pod('pod'),
    { ...pod('ended'), status: { phase: 'Succeeded' } },
    { spec: { replicas: 0, template: pod('idle') } },
    { metadata: { ownerReferences: [{ kind: 'Deployment' }] }, spec: { replicas: 0, template: pod('old') } },
    { spec: { template: pod('done') }, status: { conditions: [{ type: 'Complete', status: 'True' }] } },
    { spec: { jobTemplate: { spec: { template: pod('cron') } } } },
    {
      spec: {
        initContainers: [{ image: 'x.test/init' }],
        volumes: [{ image: { reference: 'x.test/volume' } }],
      },
    },
    { data: { images: 'x.test/trial\nNOT:a:name\ntrivet.local/addons/backup:1\n' } },
  ];
  t.strictSame(
    wantedBy(objects.map((one) => ({ metadata: {}, ...one }) as never)),
    ['cron', 'idle', 'init', 'pod', 'trial', 'volume'].map((one) => `x.test/${one}:latest`),
  );
});

t.test('chooseUnused removes wanted images last, and only if it must', async (t) => {
  const image = { bytes: 10, isPinned: false, isUsed: false };
  const images = [
    { ...image, id: 'wanted', isWanted: true, lastUsedMilliseconds: 0 },
    { ...image, id: 'other', lastUsedMilliseconds: 1 },
  ];
  const choose = (excessBytes: number) => chooseUnused(images, excessBytes, 1e6, 9).map(({ id }) => id);
  t.strictSame(choose(19), ['other']);
  t.strictSame(choose(20), ['other', 'wanted']);
});
