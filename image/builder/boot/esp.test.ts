import { existsSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { buildEsp } from './esp.ts';

const mebibyte = 1024 * 1024;

t.test(
  'buildEsp refuses a boot partition without room for three kernel images, and names the needed size',
  async (t) => {
    const directory = t.testdir();
    const output = path.join(directory, 'esp.fat');
    const options = {
      tools: { tree: '/nonexistent', sourceDateEpoch: 0 },
      uki: new Uint8Array(20 * mebibyte),
      files: [],
      workDirectory: directory,
      output,
    };
    await t.rejects(buildEsp({ ...options, sizeBytes: 61 * mebibyte }), {
      code: 'does-not-fit',
      message: /sizes\.esp\) has 61 MiB and must hold 3 kernel images of 20 MiB: give it 62M\./,
    });
    t.notOk(existsSync(output), 'no file is created');
    // With the size that the message suggests, the check passes. The build then fails only because the tools
    // do not exist.
    await t.rejects(buildEsp({ ...options, sizeBytes: 62 * mebibyte }), { code: 'missing-tool' });
    const large = { ...options, uki: new Uint8Array(100 * mebibyte), sizeBytes: 302 * mebibyte };
    await t.rejects(buildEsp(large), { message: /give it 306M/ }, "the file system's tables need more room");
  },
);
