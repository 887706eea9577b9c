/** Draws graphs with uPlot. The legend has the latest values as text, or those under the pointer. */
import { useEffect, useRef, useState } from 'preact/hooks';
import Plot from 'uplot';
import type { Graph, Series } from '../../views.ts';
import { byName, units } from '../format.ts';
import { Choice } from './blocks.tsx';

/** These colours work on both backgrounds, and differ for people with colour blindness. */
const colours = ['#5b7cfa', '#d9822b', '#12a594', '#c765b8', '#8d99ae', '#a39a1f'];
const colourOf = (index: number) => colours[index % colours.length] ?? '';
const height = 170;
/** The axis reaches at least this value, so that noise does not look like load. */
const lowestTop = { share: 1, celsius: 80, cores: 0.02, bytes: 1024 * 1024 };

export function HoursChoice(props: { value: number; onChange: (hours: number) => void }) {
  return (
    <Choice
      label="Period"
      options={[
        [1, 'Hour'],
        [24, 'Day'],
        [168, 'Week'],
      ]}
      {...props}
    />
  );
}

export function Charts({ graphs }: { graphs: readonly Graph[] }) {
  return (
    <div class="columns">
      {graphs.map((graph) => (
        <Chart key={graph.title} graph={graph} />
      ))}
    </div>
  );
}

function Chart({ graph }: { graph: Graph }) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<Plot>(null);
  const [pointed, setPointed] = useState<number | null>(null);
  const series = [...graph.series].sort(byName);
  const data = align(series, graph.stepSeconds);
  useEffect(() => {
    const element = box.current as HTMLDivElement;
    const drawn = new Plot(optionsOf(graph.unit, series, setPointed), data, element);
    const sizes = new ResizeObserver(() => drawn.setSize({ width: element.clientWidth, height }));
    sizes.observe(element);
    plot.current = drawn;
    return () => {
      sizes.disconnect();
      drawn.destroy();
    };
  }, [series.map(({ name }) => name).join()]);
  useEffect(() => plot.current?.setData(data), [graph]);
  const time = pointed === null ? undefined : data[0][pointed];
  return (
    <figure class="card chart">
      <figcaption>
        <strong>{graph.title}</strong>
        <small>
          {time ? new Date(time * 1000).toLocaleString() : data[0].length < 2 && 'Collecting values…'}
        </small>
      </figcaption>
      <div ref={box} aria-hidden="true" />
      <ul>
        {series.map(({ name }, index) => {
          const value = data[index + 1]?.[pointed ?? data[0].length - 1];
          return (
            <li key={name}>
              <i style={{ background: colourOf(index) }} />
              {name} <b>{typeof value === 'number' ? units[graph.unit](value) : '–'}</b>
            </li>
          );
        })}
      </ul>
    </figure>
  );
}

/** Gives all series the same times. A time without a value becomes a gap in the line. */
function align(series: readonly Series[], stepSeconds: number): Plot.AlignedData {
  const known = [...new Set(series.flatMap(({ points }) => points.map(([time]) => time)))].sort(
    (a, b) => a - b,
  );
  const times = known.flatMap((time, index) =>
    (known[index + 1] ?? time) - time > 2 * stepSeconds ? [time, time + stepSeconds] : time,
  );
  const columns = series.map(({ points }) => new Map(points));
  return [times, ...columns.map((values) => times.map((time) => values.get(time) ?? null))];
}

function optionsOf(
  unit: Graph['unit'],
  series: readonly Series[],
  onPoint: (index: number | null) => void,
): Plot.Options {
  const style = getComputedStyle(document.body);
  const axis = {
    stroke: () => style.getPropertyValue('--muted'),
    font: `11px ${style.fontFamily}`,
    ticks: { show: false },
  };
  const label = (time: number, step: number) =>
    new Date(time * 1000).toLocaleString(
      [],
      step >= 86_400 ? { weekday: 'short' } : { timeStyle: 'short', hourCycle: 'h23' },
    );
  return {
    width: 300,
    height,
    padding: [10, 14, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] },
    scales: {
      x: {
        range: ({ data: [times] }) => {
          const last = times[times.length - 1] ?? Date.now() / 1000;
          return [Math.min(times[0] ?? last, last - 180), last];
        },
      },
      y: { range: (_plot, _min, max) => [0, unit === 'share' ? 1 : Math.max(max * 1.15, lowestTop[unit])] },
    },
    axes: [
      {
        ...axis,
        size: 24,
        space: 56,
        grid: { show: false },
        incrs: [1, 2, 5, 10, 15, 30, 60, 120, 240, 360, 1440, 2880].map((minutes) => minutes * 60),
        values: (_plot, times, _axis, _space, step) => times.map((time) => label(time, step)),
      },
      {
        ...axis,
        size: unit === 'bytes' ? 56 : 42,
        grid: { stroke: '#8884', width: 1 },
        ...(unit === 'bytes' && { incrs: Array.from({ length: 44 }, (_, power) => 2 ** power) }),
        values: (_plot, values) => values.map(unit === 'cores' ? String : units[unit]),
      },
    ],
    series: [
      {},
      ...series.map((_, index) => ({
        stroke: colourOf(index),
        ...(series.length === 1 && { fill: `${colourOf(index)}20` }),
        width: 2,
        points: { show: ({ data }: Plot) => data[0].length < 3 },
      })),
    ],
  };
}
