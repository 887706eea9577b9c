/** Runs a script of the image with the image's busybox, on a directory that stands for a machine. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { checkout } from '../../../base/checkout.ts';

const busybox = path.join(checkout, 'out/reference-tools/containers/usr/bin/busybox');
/** The tests neither wait nor touch the clock of their own machine. */
const applets = `#!/bin/sh
case $1 in sleep) ;; adjtimex) echo UNSYNC ;; *) exec '${busybox}' "$@" ;; esac`;

/**
 * Returns the script's output.
 * @param script its path below `image/builder/root/`
 * @param files the machine's files and programs, by their paths below `root`
 */
export function runScript(script: string, root: string, files: Readonly<Record<string, string>>): string {
  for (const [name, text] of Object.entries({ 'usr/bin/busybox': applets, ...files })) {
    mkdirSync(path.dirname(path.join(root, name)), { recursive: true });
    writeFileSync(path.join(root, name), `${text}\n`, { mode: 0o755 });
  }
  const text = readFileSync(path.join(import.meta.dirname, '..', script), 'utf8');
  const relative = text.replaceAll(/\/(usr\/|sys\/|run\/|proc\/(mounts|meminfo|sys\/))/g, '.$&');
  return execFileSync(busybox, ['sh', '-c', relative], { cwd: root, stdio: 'pipe' }).toString();
}
