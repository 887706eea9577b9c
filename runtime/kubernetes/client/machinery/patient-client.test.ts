import t from 'tap';
import { fakeClock } from '../../../testing/fake-clock.ts';
import { ApiError } from '../../api/status.ts';
import type { ApiClient } from '../api-client.ts';
import { resources } from '../object-ref.ts';
import { patientClient } from './patient-client.ts';

const ref = { ...resources.nodes, namespace: '', name: 'n' };

t.test('patientClient repeats a request while the server is busy, but not after a refusal', async (t) => {
  const clock = fakeClock();
  const errors = [new ApiError('ServiceUnavailable', 'busy'), new ApiError('Timeout', 'busy')];
  let asked = 0;
  const find: ApiClient['find'] = async () => {
    asked += 1;
    const error = errors.shift();
    if (error !== undefined) throw error;
    return null;
  };
  const client = patientClient({ find } as ApiClient, clock, new AbortController().signal);
  const answer = client.find(ref);
  await clock.advance(1_000);
  t.equal(await answer, null);
  t.equal(asked, 3);
  errors.push(new ApiError('Forbidden', 'no'));
  await t.rejects(client.find(ref), { message: 'no' });
  t.equal(asked, 4);
  errors.push(...Array.from({ length: 6 }, () => new ApiError('ServiceUnavailable', 'busy')));
  const failed = t.rejects(client.find(ref), { message: 'busy' });
  await clock.advance(60_000);
  await failed;
  t.equal(asked, 10, 'patientClient gives up after six attempts');
});
