/** `trivet image load`, `list` and `remove`. They are one bundle of the executable. */

import { type AgentAddress, askAgent, isAdminError } from '../admin/client.ts';
import { messageOf } from '../base/message-of.ts';
import { oneLine } from '../base/terminal-output.ts';
import { megabytes } from '../cluster/backup/manifest.ts';
import type { ImageList } from '../components/images/protocol.ts';
import { isReference } from '../kubernetes/node/registries/reference.ts';
import { alignColumns } from './align-columns.ts';
import { showProgress } from './backup/report.ts';
import { readImages } from './image/archive-images.ts';
import { sendImages } from './image/send-images.ts';
import { print } from './print.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

/** By the agent's error code. */
const advice: Readonly<Record<string, string>> = {
  oneCopy: 'Repeat the command when another machine can take it, or add --force.',
  damaged: 'Export the image again.',
};

export async function imageCommand(agent: AgentAddress, input: Input): Promise<void> {
  try {
    await runOperation(agent, input);
  } catch (error) {
    if (!isAdminError(error) || error.reason === null) throw error;
    throw advice[error.reason] ? new CommandError(`${error.message} ${advice[error.reason]}`) : error;
  }
}

async function runOperation(agent: AgentAddress, input: Input): Promise<void> {
  const [operation = 'list', subject] = input.args;
  const force = input.flag('force');
  switch (operation) {
    case 'load':
      if (!subject)
        throw usageError('Name the file: trivet image load FILE. "docker save -o FILE IMAGE" writes one.');
      return await load(agent, input, subject);
    case 'remove': {
      if (!subject) throw usageError('Name the image, as "trivet image list" shows it.');
      const removed = await askAgent(agent, 'images.remove', { name: subject, force });
      return print(input, removed, [`${removed.name} is removed.`]);
    }
    case 'list': {
      if (subject !== undefined) throw usageError('"trivet image list" takes no name.');
      const list = await askAgent(agent, 'images.list');
      return print(input, list, formatList(list));
    }
    default:
      throw usageError(
        `"trivet image" has no operation ${JSON.stringify(operation)}: use load, list or remove.`,
      );
  }
}

async function load(agent: AgentAddress, input: Input, file: string): Promise<void> {
  const name = input.text('name');
  if (name !== undefined && !isReference(name))
    throw usageError('--name must be the name of an image, in lower case, such as shop:2.1.');
  await using stack = new AsyncDisposableStack();
  const images = await readImages(file, stack, name).catch((error: unknown) => {
    throw new CommandError(`${file} cannot be loaded. ${oneLine(messageOf(error))}`);
  });
  const sentBytes = await sendImages(agent, images, {
    force: input.flag('force'),
    progress: (text) => showProgress(input, text),
    warn: (text) => process.stderr.write(`trivet: ${text}\n`),
  }).finally(() => showProgress(input, ''));
  const all = await askAgent(agent, 'images.list');
  const list = {
    ...all,
    images: all.images.filter((one) => images.some((image) => image.name === one.name)),
  };
  print(input, { ...list, sentBytes }, [
    ...formatList(list),
    `Loaded. ${megabytes(sentBytes)} had to be sent.`,
  ]);
}

function formatList({ images, warnings }: ImageList): readonly string[] {
  const rows = [
    ['NAME', 'DIGEST', 'SIZE', 'PLATFORMS', 'NODES'],
    ...images.map(({ name, digest, sizeBytes, platforms, nodes }) => [
      name,
      digest.slice(0, 19),
      megabytes(sizeBytes),
      platforms.join(',') || '-',
      nodes.length > 5 ? `${nodes.length} nodes` : nodes.join(',') || 'none',
    ]),
  ];
  const table = images.length === 0 ? ['No images are loaded.'] : alignColumns(rows);
  return [...table, ...warnings.map((text) => `warning: ${text}`)].map(oneLine);
}
