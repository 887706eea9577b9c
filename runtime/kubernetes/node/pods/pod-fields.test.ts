/** Checks the effect of a pod's fields inside real containers. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { busyboxImage as image, whyNoContainers } from '../engine/testing/engine.ts';
import { openNode } from '../testing/open-node.ts';

t.setTimeout(240_000);

t.test('the agent acts on the fields of pods', { skip: whyNoContainers() }, async (t) => {
  const issueToken = async () => ({ metadata: {}, status: { token: 'text' } });
  const node = await openNode(t, { around: (api) => ({ ...api, post: issueToken }) as unknown as ApiClient });
  const securityContext = { privileged: true };
  const links = path.join(node.directories.logs, '../containers');
  const linksOf = (start: string) => readdirSync(links).filter((name) => name.startsWith(start));

  t.test('a privileged init container runs, and the host name can be the FQDN', async (t) => {
    const initContainers = [{ name: 'init', image, command: ['true'], securityContext }];
    const spec = { initContainers, hostname: 'h', subdomain: 's', setHostnameAsFQDN: true };
    t.equal(await node.output('named', 'hostname', spec), 'h.s.d.svc.cluster.local');
  });

  t.test('hostAliases work with hostNetwork', async (t) => {
    const spec = { hostNetwork: true, hostAliases: [{ ip: '192.0.2.7', hostnames: ['nas'] }] };
    t.match(await node.output('aliases', 'cat /etc/hosts', spec), /host network.*192.0.2.7\tnas/s);
  });

  t.test('a privileged debug container sees its target, and collectors find its log', async (t) => {
    await node.create('target', ['sleep', '600']);
    await node.untilPhase('target', 'Running');
    const debug = { name: 'debug', image, command: ['ps'], targetContainerName: 'main', securityContext };
    const ref = { ...resources.pods, namespace: 'd', name: 'target', subresource: 'ephemeralcontainers' };
    await node.api.patch(ref, { kind: 'merge', body: { spec: { ephemeralContainers: [debug] } } });
    const log = () => readFileSync(path.join(links, linksOf('target_d_debug')[0] ?? ''), 'utf8');
    await until('the log lists the target', async () => log().includes('sleep 600'), 20);
    t.match(linksOf('target_d_main'), [/^target_d_main-[0-9a-f]{64}\.log$/]);
    await node.remove('target');
  });

  t.test('only the user and the group of a pod can read its token', async (t) => {
    const volumes = [{ name: 'v', projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } }];
    const main = { volumeMounts: [{ name: 'v', mountPath: '/v' }] };
    for (const [name, ids, access] of [
      ['user', { runAsUser: 1000 }, '600 1000:0'],
      ['group', { fsGroup: 2000 }, '640 0:2000'],
    ] as const) {
      const spec = { volumes, main, securityContext: ids, serviceAccountName: 'default' };
      t.equal(await node.output(name, 'stat -Lc "%a %u:%g" /v/token', spec), access);
    }
  });

  t.test("a Localhost seccomp profile comes from the kubelet's directory", async (t) => {
    const syscalls = [{ names: ['mkdir', 'mkdirat'], action: 'SCMP_ACT_ERRNO' }];
    const profile = JSON.stringify({ defaultAction: 'SCMP_ACT_ALLOW', syscalls });
    node.shell(`cd ${node.directories.kubelet}; mkdir -p seccomp/p; echo '${profile}' >seccomp/p/a.json`);
    const seccompProfile = { type: 'Localhost', localhostProfile: 'p/a.json' };
    t.match(
      await node.output('filtered', 'mkdir /x', { securityContext: { seccompProfile } }),
      'not permitted',
    );
  });

  t.test('a hung container of a Job restarts although it exits with 0', async (t) => {
    const livenessProbe = { exec: { command: ['false'] }, periodSeconds: 1, failureThreshold: 1 };
    const command = ['sh', '-c', 'trap "exit 0" TERM; sleep 600 & wait'];
    await node.create('hung', command, { restartPolicy: 'OnFailure', main: { livenessProbe } });
    await node.untilEvent(/^BackOff: Back-off restarting failed container main in pod hung_d/);
    t.equal((await node.statusOf('hung')).phase, 'Running');
  });

  t.test('the links to the logs of a removed pod disappear', async () => {
    await until('no link is left', async () => linksOf('target_').length === 0, 40);
  });
});
