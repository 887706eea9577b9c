/** Starts the addon `registry`. Every node serves it, and stores into the site's images. */

import { problemIf } from '../../base/problems/problem.ts';
import { repeat } from '../../base/repeat.ts';
import { perform } from '../../kubernetes/client/writes.ts';
import { formatEndpoint } from '../../peers/endpoint.ts';
import { openAddonPort } from '../addons/https/open-port.ts';
import { exportAuthority } from '../certificates/start.ts';
import type { ComponentContext, ComponentModule, RunningComponent } from '../component.ts';
import { allRecords, recordIn, recordRef, registryHost } from '../images/store/record.ts';
import { componentClient } from '../runner/rights.ts';
import { Login, loginRef } from './login.ts';
import { methods } from './methods.ts';
import { serveRegistry } from './serve.ts';

export { rights } from './rights.ts';

export async function start(context: ComponentContext): Promise<RunningComponent> {
  const { config, members, credentials } = context;
  const { site } = await context.use('images');
  const client = componentClient(context.server, 'trivet-registry/1');
  const login = new Login(client);
  const { port, problems, stop } = openAddonPort('registry', context, client, serveRegistry(site, login));
  void keepLogin(context, login);
  return {
    waitsFor: () =>
      (port.open ?? port.problem) === null || login.username === null
        ? 'The registry waits for its certificate and its password.'
        : null,
    problems: () => [...problems(), ...problemIf('AddonMisconfigured', 'Addon registry', login.problem)],
    details: () => {
      const host = config().cluster.address ?? members.member(credentials().nodeId)?.addresses[0];
      if (port.open === null || host === undefined) return [];
      return [
        `push to ${formatEndpoint({ host, port: port.open.port })}/NAME:TAG`,
        `pods use ${registryHost}/NAME:TAG`,
        `user ${login.username}, password: kubectl -n kube-system get secret ${loginRef.name} -o jsonpath={.data.password} | base64 -d`,
      ];
    },
    methods: methods.serve({ 'certificates.ca': () => exportAuthority(client) }),
    stop,
  };
}

/** Creates the Secret before the first request, and again after the user has deleted it. */
async function keepLogin({ serving, clock, log, signal }: ComponentContext, login: Login): Promise<void> {
  const everyMilliseconds = () => (login.username === null ? 2_000 : 30_000);
  const failure = 'the login of the registry cannot be created';
  await repeat({ clock, log, signal, everyMilliseconds, failure }, async () => {
    if (serving.obstacle === null) await login.provide();
  });
}

export const cleanUp: NonNullable<ComponentModule['cleanUp']> = async ({ server }, { deleteData }) => {
  if (!deleteData) return;
  const client = componentClient(server, 'trivet-registry/1');
  const images = (await client.list(allRecords)).items.flatMap((item) => recordIn(item) ?? []);
  const pushed = images.filter(({ name }) => name.startsWith(`${registryHost}/`));
  for (const ref of [...pushed.map(recordRef), loginRef]) await perform(client, { kind: 'remove', ref });
};
