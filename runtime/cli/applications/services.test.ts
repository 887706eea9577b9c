/** The parts of the commands that need no cluster. `up/service-commands.long.test.ts` runs them. */
import t from 'tap';
import { withAnnotation, withField } from '../../components/manifests/objects/edit-object.ts';
import { applicationProblems } from '../../components/problems/application-problems.ts';
import { isShownEverywhere } from '../../components/problems/show-problems.ts';
import { dockerAnnotation, dockerRulesOf } from '../../kubernetes/api/docker-rules.ts';
import { podEndpoints } from '../../kubernetes/controllers/endpoints/pod-endpoints.ts';
import { isMigration } from '../../kubernetes/controllers/writers/one-writer.ts';
import { exitCodeIn } from './attach-streams.ts';
import { chooseService, servicesOf } from './find-services.ts';
import { oneOffJob } from './one-off-job.ts';
import { rowsOf } from './ps.ts';
import { orderByNeeds } from './stop-start.ts';

const labels = { app: 'db' };
function deployment(namespace: string, names: readonly string[], ownLabels = {}) {
  const rules = { ownNames: names, containers: Object.fromEntries(names.map((name) => [name, {}])) };
  const containers = names.map((name) => ({ name, args: ['serve'], livenessProbe: {}, ports: [] }));
  const template = {
    metadata: { labels, annotations: { [dockerAnnotation]: JSON.stringify(rules) } },
    spec: { containers },
  };
  const metadata = { namespace, name: names[0]!, labels: ownLabels };
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector: {}, template } } as const;
}
const all = [deployment('default', ['my-db', 'helper']), deployment('shop', ['helper'])].flatMap(servicesOf);
const run = { command: ['$(A)'], entrypoint: undefined, variables: [], user: {}, hasTerminal: false };

t.test(
  'a service has the name of its Compose file, and needs a namespace only if it is ambiguous',
  async (t) => {
    t.has(chooseService(all, 'My_DB'), { title: 'my-db', container: 'my-db' });
    t.has(chooseService(all, 'shop/helper'), { title: 'shop/helper' });
    t.throws(() => chooseService(all, 'helper'), /use one of default\/helper, shop\/helper/);
    t.throws(() => chooseService(all, 'helpr'), /no service "helpr". Did you mean helper\?/);
  },
);

t.test('a one-off container takes no visitors and no names, and stops no writer', async (t) => {
  const job = oneOffJob(all[0]!, run);
  const { template } = job.spec!;
  t.match(template.spec?.containers, [{ name: 'my-db', args: ['$$(A)'], livenessProbe: undefined }]);
  t.equal(template.spec?.containers.length, 1);
  t.equal(dockerRulesOf(template)?.ownNames, undefined);
  t.notOk(isMigration(job));
  const service = { apiVersion: 'v1', kind: 'Service', metadata: {}, spec: { selector: labels } };
  const count = (metadata: object) => {
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { ...metadata },
      status: { podIPs: [{ ip: '10.0.0.1' }] },
    };
    return podEndpoints(service, [pod], 'IPv4').length;
  };
  t.strictSame([count({ labels }), count(template.metadata!)], [1, 0]);
  t.throws(() => oneOffJob(all[1]!, run), /helper uses the network of my-db/);
});

t.test('a stopped service is shown as stopped, and not as down', async (t) => {
  const stopped = deployment('default', ['web'], { 'trivet/stopped': 'true' });
  t.has(rowsOf(servicesOf(stopped)[0]!, [], []), [{ service: 'web', state: 'stopped' }]);
  const none = { statefulSets: [], daemonSets: [], cronJobs: [], pods: [] };
  const problems = applicationProblems({ ...none, deployments: [stopped] });
  t.strictSame(
    problems.map((one) => [one.code, isShownEverywhere(one)]),
    [['ApplicationStopped', true]],
  );
});

t.test('ps shows the version that the user has named', async (t) => {
  const imageOf = (image: string) => {
    const workload = withAnnotation(deployment('default', ['web']), 'trivet/version', '2.1');
    const [service] = servicesOf(
      withField(workload, ['spec', 'template', 'spec', 'containers'], [{ name: 'web', image }]),
    );
    return rowsOf(service!, [], [])[0]?.image;
  };
  t.equal(imageOf('trivet.local/web:1-6706c6c40e49'), 'web:2.1');
  t.equal(imageOf('example.net/shop/web:7-6706c6c40e49'), 'web:7');
  t.equal(imageOf(`postgres:17@sha256:${'a'.repeat(64)}`), 'postgres:17');
  t.equal(imageOf(`postgres@sha256:${'a'.repeat(64)}`), 'postgres@sha256:aaaaaaaaaaaa');
});

t.test('services are ordered by what they need', async (t) => {
  const needing = (name: string, ...dependsOn: string[]) => {
    const annotations = { [dockerAnnotation]: JSON.stringify({ dependsOn, containers: {} }) };
    return { ...servicesOf(deployment('default', [name]))[0]!, template: { metadata: { annotations } } };
  };
  const steps = orderByNeeds([needing('web', 'api', 'db'), needing('db'), needing('api', 'db', 'other')]);
  t.strictSame(
    steps.map((some) => some.map(({ name }) => name)),
    [['db'], ['api'], ['web']],
  );
});

t.test('a stream that ends without a result is no success', async (t) => {
  t.equal(exitCodeIn('{"status":"Success"}'), 0);
  t.equal(exitCodeIn('{"status":"Failure","details":{"causes":[{"reason":"ExitCode","message":"7"}]}}'), 7);
  t.throws(() => exitCodeIn(''), /connection was lost/);
});
