import t from 'tap';
import { parse } from 'yaml';
import { grafanaDataSource, throughLocalPort } from './grafana-source.ts';

const access = {
  cluster: 'a',
  host: '192.0.2.9',
  isFloating: true,
  port: 6443,
  path: '/p',
  token: '',
  ca: '',
  intervalSeconds: 1,
};
const machine = { name: 'node-1', node: null, isOn: true, ports: { peerPort: 4001, apiPort: 4002 } };
const cluster = { machines: [machine], apiPort: 4000, control: '' };

function urlOf(server?: string, local?: typeof cluster): string {
  const reached = throughLocalPort(access, { local, server, running: [cluster] });
  return parse(grafanaDataSource(reached, null)).datasources[0].url;
}

t.test('the data source of a local cluster names the forwarded port', async (t) => {
  t.equal(urlOf(undefined, cluster), 'https://127.0.0.1:4000/p');
  t.equal(urlOf('127.0.0.1:4001'), 'https://127.0.0.1:4000/p');
  for (const other of ['192.0.2.1:4001', '127.0.0.1:7443', undefined])
    t.equal(urlOf(other), 'https://192.0.2.9:6443/p');
});
