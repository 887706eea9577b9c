import { spawn } from 'node:child_process';
import { once } from 'node:events';
import t from 'tap';

const module = new URL('./missing-reader.ts', import.meta.url).href;
const program = `
  import { tolerateMissingReader } from ${JSON.stringify(module)};
  tolerateMissingReader();
  for (let line = 0; line < 100; line += 1) {
    process.stdout.write('x'.repeat(10_000));
    await new Promise((done) => setTimeout(done, 2));
  }
  process.exitCode = 3;
`;

t.test('tolerateMissingReader lets a program finish after the reader of its output has ended', async (t) => {
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program]);
  let errors = '';
  child.stderr.on('data', (chunk) => {
    errors += String(chunk);
  });
  await once(child.stdout, 'data');
  child.stdout.destroy();
  const [code] = await once(child, 'close');
  t.equal(code, 3, errors);
});
