/** Splits a file of manifests into its documents, as kubectl does. Pure. */
import { hasOnlyComments } from '../../../../config/read-yaml.ts';

export interface ManifestDocument {
  readonly text: string;
  /** The number of lines before the document in its file. */
  readonly linesBefore: number;
}

/** Splits at the lines that begin with `---`, or between JSON objects. Empty documents are left out. */
export function splitDocuments(text: string): readonly ManifestDocument[] {
  return splitJson(text) ?? splitYaml(text);
}

function splitYaml(text: string): readonly ManifestDocument[] {
  const parts = [{ text: '', linesBefore: 0 }];
  for (const [index, line] of text.replace(/\n$/, '').split('\n').entries()) {
    const isBeginning = /^---(\s|$)/.test(line);
    if (isBeginning) parts.push({ text: '', linesBefore: index });
    parts.at(-1)!.text += `${isBeginning ? line.replace('---', '   ') : line}\n`;
  }
  return parts.filter((part) => !hasOnlyComments(part.text));
}

/** Returns null unless the text is a row of JSON objects. */
function splitJson(text: string): readonly ManifestDocument[] | null {
  if (!/^\s*\{\s*"/.test(text)) return null;
  const parts: ManifestDocument[] = [];
  let [start, depth, linesBefore, isInString] = [0, 0, 0, false];
  for (const { 0: token, index } of text.matchAll(/\\.|["{}]/g)) {
    if (token === '"') isInString = !isInString;
    if (isInString || (token !== '{' && token !== '}')) continue;
    depth += token === '{' ? 1 : -1;
    if (depth > 0) continue;
    const part = text.slice(start, index + 1);
    if (!isJson(part)) return null;
    parts.push({ text: part, linesBefore });
    linesBefore += part.split('\n').length - 1;
    start = index + 1;
  }
  return text.slice(start).trim() === '' ? parts : null;
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
