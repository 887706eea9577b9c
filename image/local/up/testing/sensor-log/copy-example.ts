/** Copies the example `sensor-log`, with substitutes for its images. */
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { checkout } from '../../../../base/checkout.ts';
import { debianPrograms } from '../../../../builder/packages/testing/debian-programs.ts';

const run = promisify(execFile);

/** @param more further lines for the recipe */
export async function copySensorLog(folder: string, more = ''): Promise<string> {
  const examples = path.join(checkout, 'recipes/examples');
  cpSync(path.join(examples, 'sensor-log'), folder, { recursive: true });
  const nodeRed = path.join(folder, 'node-red');
  mkdirSync(nodeRed);
  cpSync(path.join(examples, 'mqtt-gateway/package.json'), path.join(nodeRed, 'package.json'));
  await run('npm', ['install', '--package-lock-only', '--no-audit'], { cwd: nodeRed });
  const recipe = path.join(folder, 'substitutes.yaml');
  writeFileSync(recipe, readFileSync(path.join(import.meta.dirname, 'substitutes.yaml'), 'utf8') + more);
  return recipe;
}

export async function publishReading(port: number, topic: string, value: string): Promise<void> {
  const [loader = '', ...client] = (await debianPrograms('mosquitto-clients'))('usr/bin/mosquitto_pub');
  const url = `mqtt://127.0.0.1:${port}/${topic}`;
  await run(loader, [...client, '-L', url, '-r', '-q', '1', '-m', value], { timeout: 30_000 });
}
