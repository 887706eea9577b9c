/**
 * Draws a device's label as SVG. The QR code contains the device's ID and fingerprint. The text beside the
 * code also shows the name, the serial number and the set-up password. The size is 62 by 29 millimetres, a
 * common size of label printers. Pure.
 */
import { encode } from 'uqr';
import type { BatchDevice } from '../../../runtime/cluster/vouchers/format/manifest.ts';
import type { SetUp } from './set-up-password.ts';

const width = 62;
const height = 29;
const margin = 1.5;
/** The width of a monospaced character, as a fraction of the font size. */
const characterWidth = 0.6;
/** The smallest font size that people can read, in millimetres. */
const minSize = 2;
/**
 * The width of the light border that readers need around the code (ISO/IEC 18004). The unit is a module,
 * which is one square of a QR code.
 */
const quietModules = 4;

/** The text of the QR code. Capital letters, because QR codes store them more compactly. */
export function qrText({ id, fingerprint }: Pick<BatchDevice, 'id' | 'fingerprint'>): string {
  return `TRIVET:${id}:${fingerprint}`.toUpperCase();
}

/** The modules of the code without its border; true is dark. */
export function qrModules(text: string): readonly (readonly boolean[])[] {
  return encode(text, { ecc: 'M', border: 0 }).data;
}

/** @param setUp null if the device has no set-up page */
export function drawLabel(device: BatchDevice, setUp: SetUp | null = null): string {
  const modules = qrModules(qrText(device));
  const side = height - 2 * margin;
  const scale = side / (modules.length + 2 * quietModules);
  const { id, name, serial, fingerprint } = device;
  const lines = [
    ...(name === null ? [] : [{ text: name, size: 4 }]),
    { text: id, size: 4 },
    ...(serial === null ? [] : [{ text: `S/N ${serial}`, size: 2.2 }]),
    ...[fingerprint.slice(0, 16), fingerprint.slice(16)].map((half) => ({ text: half, size: 2.2 })),
    ...(setUp?.ssid === undefined ? [] : [{ text: `Wi-Fi ${setUp.ssid}`, size: 2.2 }]),
    ...(setUp === null ? [] : [{ text: `Password ${setUp.password}`, size: 2.2 }]),
  ].flatMap((line) => fit(line, width - side - 3 * margin));
  let y = margin + 1;
  // With the set-up lines, long names bring the lines closer together.
  const fitting = (height - 1 - y) / lines.reduce((sum, { size }) => sum + size, 0);
  const spacing = setUp === null ? 1.3 : Math.min(1.3, fitting);
  const texts = lines.map(({ text, size }) => {
    y += size * spacing;
    return `<text x="${side + 2 * margin}" y="${round(y)}" font-size="${size}">${escapeXml(text)}</text>`;
  });
  return `${[
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}mm" height="${height}mm" viewBox="0 0 ${width} ${height}">`,
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    `<path transform="translate(${margin} ${margin}) scale(${round(scale)}) translate(${quietModules} ${quietModules})" shape-rendering="crispEdges" d="${pathOf(modules)}"/>`,
    '<g font-family="monospace">',
    ...texts,
    '</g>',
    '</svg>',
  ].join('\n')}\n`;
}

interface Line {
  readonly text: string;
  /** In millimetres. */
  readonly size: number;
}

/** Reduces the font size until the line fits. Wraps the line if the font would become too small to read. */
function fit({ text, size }: Line, lineWidth: number): readonly Line[] {
  const fitting = lineWidth / (text.length * characterWidth);
  if (fitting >= minSize) return [{ text, size: round(Math.min(size, fitting)) }];
  const most = Math.floor(lineWidth / (minSize * characterWidth));
  const parts = Math.ceil(text.length / most);
  return Array.from({ length: parts }, (_, part) => ({
    text: text.slice(part * most, (part + 1) * most),
    size: minSize,
  }));
}

/** Draws one rectangle for each run of dark modules. */
function pathOf(modules: readonly (readonly boolean[])[]): string {
  return modules
    .flatMap((row, y) =>
      row.flatMap((dark, x) => {
        if (!dark || row[x - 1]) return [];
        const end = row.indexOf(false, x);
        return [`M${x} ${y}h${(end < 0 ? row.length : end) - x}v1H${x}z`];
      }),
    )
    .join('');
}

function round(number: number): number {
  return Math.round(number * 10_000) / 10_000;
}

function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
