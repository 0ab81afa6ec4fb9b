import { useMemo, useState } from 'preact/hooks';
import { behind, lineOf, rate, spanOf, topOf, type Measure, type Point, type Sample } from './history';
import { count, few, short, time } from './words';

const CHARTS: [string, Measure, (value: number) => string][] = [
  ['Requests per second', rate, few],
  ['Latency', now => now.latencyMs, time],
  ['Disk sync', now => now.syncMs, time],
  ['Transactions behind', behind, short],
  ['Requests waiting', now => now.outstanding, count],
  ['Connections', now => now.connections, count],
];
const WIDTH = 300,
  HEIGHT = 100;

function pathOf(line: Point[], from: number, span: number, top: number) {
  let path = '',
    isDrawing = false;
  for (const { at, value } of line) {
    if (value !== null)
      path += `${isDrawing ? 'L' : 'M'}${(((at - from) / span) * WIDTH).toFixed(1)} ${(HEIGHT - (value / top) * HEIGHT).toFixed(1)}`;
    isDrawing = value !== null;
  }
  return path;
}

interface ChartProps {
  history: Sample[];
  names: string[];
  chosen: string;
  pointed: number | null;
}

function Chart({
  title,
  measure,
  words,
  history,
  names,
  chosen,
  pointed,
}: ChartProps & { title: string; measure: Measure; words: (n: number) => string }) {
  const span = spanOf(history),
    from = (history.at(-1)?.at ?? 0) - span;
  const { own, paths, top } = useMemo(() => {
    // The chosen line comes last, so that it lies above the others.
    const lines = names
      .map(name => ({ name, line: lineOf(history, name, measure) }))
      .sort((a, b) => +(a.name === chosen) - +(b.name === chosen));
    const top = topOf(Math.max(0, ...lines.flatMap(({ line }) => line.map(point => point.value ?? 0))));
    return { own: lines.at(-1)?.line ?? [], top, paths: lines.map(({ name, line }) => ({ name, path: pathOf(line, from, span, top) })) };
  }, [history, chosen, names.join()]);
  const at = pointed === null ? Infinity : from + pointed * span;
  const near = own.reduce<Point | undefined>(
    (best, point) => (!best || Math.abs(point.at - at) <= Math.abs(best.at - at) ? point : best),
    undefined,
  );
  const value = pointed === null ? own.at(-1)?.value : near?.value;
  const told = value == null ? '–' : words(value);
  return (
    <figure class="chart" role="img" aria-label={`${title} of ${chosen}: ${told}`}>
      <figcaption>
        <span>{title}</span>
        <b>{told}</b>
      </figcaption>
      <div class="plot">
        <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
          {paths.map(({ name, path }) => (
            <path key={name} class={name === chosen ? 'chosen' : ''} d={path} />
          ))}
        </svg>
        <span class="top">{words(top)}</span>
        {pointed !== null && <i class="cross" style={{ left: `${pointed * 100}%` }} />}
      </div>
    </figure>
  );
}

export function Charts({ history, names, chosen, marked }: Omit<ChartProps, 'pointed'> & { marked: number | null }) {
  const [hovered, point] = useState<number | null>(null);
  const move = (event: PointerEvent) => {
    const plot = (event.target as Element).closest('.plot')?.getBoundingClientRect();
    if (plot) point(Math.min(1, Math.max(0, (event.clientX - plot.left) / plot.width)));
  };
  const span = spanOf(history),
    age = marked === null ? Infinity : Math.max(0, (history.at(-1)?.at ?? 0) - marked),
    pointed = hovered ?? (age <= span ? 1 - age / span : null),
    ago = pointed === null ? 0 : (1 - pointed) * span;
  return (
    <section aria-label="Numbers of the last minutes">
      <div class="charts" onPointerMove={move} onPointerLeave={() => point(null)}>
        {CHARTS.map(([title, measure, words]) => (
          <Chart key={title} {...{ title, measure, words, history, names, chosen, pointed }} />
        ))}
      </div>
      <div class="axis">
        <span>{time(span)} ago</span>
        <span>{pointed === null ? '' : `${time(ago)} ago`}</span>
        <span elementtiming="charts">now</span>
      </div>
    </section>
  );
}
