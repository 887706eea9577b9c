import t from 'tap';
import { withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { stageDirectory } from '../../scenarios/testing/stage.ts';
import { cutPods } from './cut-pods.ts';

const timeout = 2_700_000;
t.setTimeout(timeout);

t.test(
  'applications return after power cuts, and after a destroyed database',
  { ...withNodes, timeout },
  async (t) => {
    const say = (line: string): void => t.comment(line);
    await t.resolves(cutPods({ site: 'local', directory: stageDirectory(t), cuts: 4, seed: 1, say }));
  },
);
