/** Lines from well-known Compose projects. Each one works, or gets a message with its correction. */
import t from 'tap';
import { listAt, objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { unreadyAnnotation } from '../../../../runtime/kubernetes/network/service-annotations.ts';
import { addImage, tarOf, writeIndex } from '../../containers/testing/write-layout.ts';
import { openCompose } from './testing/open-compose.ts';

t.setTimeout(300_000);

const service = (keys: string) => `services:\n  a: { image: a:1, ${keys} }`;

t.test('recent keys of the specification get their own advice', async (t) => {
  const { render } = openCompose(t);
  await t.rejects(render(service('pre_start: [{ command: a }]')), /pre_start: write the step as a service/);
  t.match((await render(service('pull_refresh_after: 1h'))).warnings, [/pull_refresh_after: has no effect/]);
});

t.test('a missing read-only folder is empty, also below the home', async (t) => {
  const { pod, warnings } = await openCompose(t).render(
    service('volumes: [./absent:/a:ro, ~/absent-too:/b:ro]'),
  );
  t.match(warnings, [
    /absent, so the service gets an empty folder/,
    /absent-too, so the service gets an empty/,
  ]);
  t.has(pod('a'), {
    containers: [
      {
        volumeMounts: [
          { mountPath: '/a', readOnly: true },
          { mountPath: '/b', readOnly: true },
        ],
      },
    ],
  });
});

t.test('an account’s name needs its number only if the sites pull the image', async (t) => {
  const { render } = openCompose(t);
  const file = service('user: "unit:root"');
  await t.resolves(render(file));
  await t.rejects(render(file, 'pullImages: false'), /line 2: services.a.user: write the number of unit/);
});

t.test('a project with ports only on loopback is told that nobody can reach it', async (t) => {
  const { warnings, compose } = await openCompose(t).render(service('ports: ["127.0.0.1:8080:80"]'));
  t.match(warnings.join(), /no port can be reached/);
  t.strictSame(compose?.ports, []);
});

t.test(
  'a service is reachable while its published port is closed, and can switch that check off',
  async (t) => {
    const { render } = openCompose(t);
    const { find } = await render(service('ports: ["5000:5000"]'));
    t.has(find('Service a'), { metadata: { name: 'a', annotations: { [unreadyAnnotation]: 'true' } } });
    const { pod } = await render(service('ports: ["5000:5000"], healthcheck: { disable: true }'));
    t.equal(objectAt(listAt(pod('a'), 'containers')[0]).readinessProbe, undefined);
  },
);

t.test('replicas cannot share the volume that their image declares', async (t) => {
  const { render, at } = openCompose(t);
  const config = { Volumes: { '/data': {} } };
  writeIndex(at('layout'), [addImage(at('layout'), [{ tar: tarOf(['data/']) }], { config })]);
  const images = 'images: [{ name: a, reference: a:1, archive: layout }]';
  await t.rejects(render(service('scale: 2'), images), /would share the volume at \/data/);
});
