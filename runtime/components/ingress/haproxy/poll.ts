/** Waits for HAProxy, which does not announce that it has started or ended. */
import { sleep } from '../../../base/host/time.ts';

const pollMilliseconds = 50;
const maxPolls = 200;

/** Returns false if the condition did not hold in any of the tries. */
export async function poll(condition: () => Promise<boolean>, times = maxPolls): Promise<boolean> {
  for (let count = 1; !(await condition()); count += 1) {
    if (count >= times) return false;
    await sleep(pollMilliseconds);
  }
  return true;
}
