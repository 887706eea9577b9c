import t from 'tap';
import { checkPartialConfig } from './partial.ts';

/** Returns the message about these profiles, or '' if they are valid. */
function problemOf(profiles: string): string {
  try {
    checkPartialConfig(`scheduler: { profiles: [${profiles}] }`, 'f');
    return '';
  } catch (error) {
    return (error as Error).message.replace('f, line 1: scheduler.profiles', '');
  }
}

const withArguments = (name: string, args: string): string =>
  problemOf(`{ pluginConfig: [{ name: ${name}, args: { ${args} } }] }`).replace('[0].pluginConfig[0].', '');

t.test('schedulerSchema accepts profiles as Kubernetes writes them', async (t) => {
  const none = "{ disabled: [{ name: '*' }] }";
  t.equal(problemOf(`{}, { schedulerName: quick, plugins: { preScore: ${none}, score: ${none} } }`), '');
  const kind = 'apiVersion: kubescheduler.config.k8s.io/v1, kind: NodeResourcesFitArgs';
  t.equal(withArguments('NodeResourcesFit', `${kind}, scoringStrategy: { type: MostAllocated }`), '');
});

t.test('schedulerSchema names the wrong field of a profile, and the correction', async (t) => {
  t.match(problemOf('{}, {}'), /^\[1\]\.schedulerName: default-scheduler is listed twice: join/);
  t.match(problemOf('{ schedulerName: Big }'), /^\[0\]\.schedulerName: must be 1 to 63 lower-case/);
  t.match(problemOf('{ plugin: {} }'), /^\[0\]\.plugin: there is no such field; did you mean "plugins"/);
  t.match(
    problemOf('{ plugins: { score: { enabled: [{ name: NodePorts }] } } }'),
    /^\[0\]\.plugins\.score\.enabled\[0\]\.name: must be "TaintToleration" or .*, not "NodePorts"/,
  );
  t.equal(
    problemOf('{ percentageOfNodesToScore: 101 }'),
    '[0].percentageOfNodesToScore: must be at most 100',
  );
});

t.test('schedulerSchema checks the arguments of each plugin', async (t) => {
  t.equal(
    withArguments('NodeAffinity', 'defaultingType: List'),
    'args.defaultingType: is not an argument of NodeAffinity, which has addedAffinity',
  );
  const ratio = (more: string): string =>
    withArguments('NodeResourcesFit', `scoringStrategy: { type: RequestedToCapacityRatio, ${more} }`);
  t.match(ratio(''), /^args\.scoringStrategy\.requestedToCapacityRatio: must be set for the type/);
  const shape = '[{ utilization: 50, score: 1 }, { utilization: 50, score: 2 }]';
  t.match(ratio(`requestedToCapacityRatio: { shape: ${shape} }`), /\.shape: must be sorted by utilization/);
  const constraint = '{ maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule }';
  t.match(
    withArguments('PodTopologySpread', `defaultConstraints: [${constraint}]`),
    /^args\.defaultingType: must be List/,
  );
  const terms = '[{ matchExpressions: [{ key: k, operator: In }] }]';
  const required = `requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: ${terms} }`;
  t.match(
    withArguments('NodeAffinity', `addedAffinity: { ${required} }`),
    /matchExpressions\[0\]\.values: must have at least one value for the operator In$/,
  );
});
