import { execFileSync } from 'node:child_process';
import t from 'tap';
import { listAt, objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { toolsFolder } from './convert/scripts.ts';
import { openCompose } from './testing/open-compose.ts';

const password = 'se$(same "x';

t.test(
  'the value of a variable is only in Secrets, and still reaches commands, checks and hooks',
  async (t) => {
    const { render, write } = openCompose(t);
    write({ '.env': `PASS='${password}'\nPIN=sesame` });
    const { objects, pod, find } = await render(`
services:
  a:
    image: a:1
    command: redis-server --requirepass $PIN
    healthcheck: { test: [CMD, printf, "%s|", "a b", "$PASS"] }
    post_start: [{ command: [printf, "pin=$PIN"] }]
    environment: { "odd[0]": $PIN }
    configs: [one, two]
    labels: [traefik.http.middlewares.a.basicauth.users=$PIN]
    volumes: [./.env:/app/.env:ro]
  b: { image: a:1, entrypoint: [run, "-p$PASS"], healthcheck: { test: "echo $PIN $$0" } }
  c: { image: a:1, command: [echo, "\${UNSET:-default}"], healthcheck: { test: [CMD, echo, $$HOME] } }
configs: { one: { content: "pin $PIN" }, two: { environment: PIN } }
`);
    t.notMatch(JSON.stringify(objects.filter((one) => objectAt(one).kind !== 'Secret')), /same/);
    const container = (name: string) => objectAt(listAt(pod(name), 'containers')[0]);
    const variablesOf = (name: string) =>
      find(`Secret ${name}-environment`).stringData as Record<string, string>;
    const expand = (name: string, ...field: string[]) =>
      listAt(container(name), ...field).map((word) =>
        String(word).replace(/\$\$|\$\((\w+)\)/g, (_, variable) => variablesOf(name)[variable] ?? '$'),
      );
    const execute = (name: string, ...field: string[]) => {
      const [program, ...words] = expand(name, ...field, 'exec', 'command').map((word) =>
        word.replaceAll(toolsFolder, '/usr/bin'),
      );
      return execFileSync(program!, words, {
        env: { ...variablesOf(name), PATH: '/usr/bin:/bin' },
        encoding: 'utf8',
      });
    };
    t.match(container('a').args, ['redis-server', '--requirepass', /^\$\(/]);
    t.strictSame(expand('a', 'args'), ['redis-server', '--requirepass', 'sesame']);
    t.strictSame(expand('b', 'command'), ['run', `-p${password}`]);
    t.equal(execute('a', 'readinessProbe'), `a b|${password}|`);
    t.equal(execute('a', 'lifecycle', 'postStart'), 'pin=sesame');
    t.equal(execute('b', 'readinessProbe'), 'sesame /bin/sh\n');
    t.has(listAt(container('a'), 'volumeMounts').at(-1), { mountPath: toolsFolder });
    t.hasStrict(container('c'), {
      args: ['echo', 'default'],
      readinessProbe: { exec: { command: ['echo', '$HOME'] } },
    });
  },
);
