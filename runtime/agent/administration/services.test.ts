import t from 'tap';
import { parseServices } from './services.ts';

t.test('parseServices reads the output of systemctl show', async (t) => {
  const text = `Id=trivet.service
Description=Trivet node agent
ActiveState=active
SubState=running
Result=success
NRestarts=2

Id=containerd.service
Description=a=b
ActiveState=failed
SubState=failed
Result=exit-code
NRestarts=0
`;
  const services = parseServices(text);
  t.has(services, [
    { name: 'containerd', description: 'a=b', state: 'failed', result: 'exit-code' },
    { name: 'trivet', state: 'active', detail: 'running', restarts: 2 },
  ]);
  t.same(parseServices(''), []);
});
