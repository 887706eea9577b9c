/** Reads a page as Prometheus does, from inside another network namespace. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const script = `
const { url, ca, token } = JSON.parse(process.argv[1]);
https.get(url, { ca, headers: token ? { authorization: 'Bearer ' + token } : {} }, (answer) => {
  process.stdout.write(answer.statusCode + ' ');
  answer.pipe(process.stdout);
});`;

/** Returns the status code, a space and the body. `pid` is a process in the namespace. */
export async function scrape(
  pid: number,
  url: string,
  login: { readonly ca: string; readonly token: string },
): Promise<string> {
  const words = [
    `--target=${pid}`,
    '--net',
    process.execPath,
    '-e',
    script,
    JSON.stringify({ url, ...login }),
  ];
  return (await promisify(execFile)('nsenter', words)).stdout;
}
