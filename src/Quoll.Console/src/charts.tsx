import { useMemo, useState } from 'preact/hooks';
import { colourOf, combine } from './ensemble';
import { behind, lineOf, rate, spanOf, topOf, type Measure, type Point, type Sample } from './history';
import { addressOf, type Page } from './route';
import { count, few, orDash, short, shortNames, size, time } from './words';

interface Kind {
  title: string;
  measure: Measure;
  words: (value: number) => string;
  /** How the servers' numbers become the ensemble's. */
  by: 'total' | 'highest';
  /** The page that explains the number. */
  link?: [Page, string];
}

const CHARTS: Kind[] = [
  { title: 'Requests/s', measure: rate, words: few, by: 'total', link: ['load', 'Busiest clients'] },
  { title: 'Latency', measure: now => now.latencyMs, words: time, by: 'highest' },
  { title: 'Connections', measure: now => now.connections, words: count, by: 'total' },
  { title: 'Memory', measure: now => now.memoryBytes, words: size, by: 'highest' },
  { title: 'Znodes', measure: now => now.znodes, words: short, by: 'highest', link: ['memory', 'Largest subtrees'] },
  { title: 'Watches', measure: now => now.watches, words: short, by: 'total', link: ['memory', 'Most watches'] },
  { title: 'Disk sync', measure: now => now.syncMs, words: time, by: 'highest' },
  { title: 'Transactions behind', measure: behind, words: short, by: 'highest' },
  { title: 'Outstanding requests', measure: now => now.outstanding, words: count, by: 'total' },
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
  /** The server whose numbers are shown; empty for the ensemble's. */
  chosen: string;
  pointed: number | null;
  /** How many servers report numbers now. */
  reporting: number;
}

/** The value nearest to a time; without a time, the newest. */
function valueAt(line: Point[], at: number | null) {
  if (at === null || !line.length) return line.at(-1)?.value;
  return line.reduce((best, point) => (Math.abs(point.at - at) <= Math.abs(best.at - at) ? point : best)).value;
}

function Chart({ title, measure, words, by, link, history, names, chosen, pointed, reporting }: ChartProps & Kind) {
  const span = spanOf(history),
    from = (history.at(-1)?.at ?? 0) - span;
  const { lines, paths, top } = useMemo(() => {
    const lines = names.map(name => lineOf(history, name, measure));
    // A smaller scale would be labelled as zero.
    const top = topOf(Math.max(1, ...lines.flat().map(point => point.value ?? 0)));
    return { lines, top, paths: lines.map(line => pathOf(line, from, span, top)) };
  }, [history, names.join()]);
  const at = pointed === null ? null : from + pointed * span,
    shown = lines.filter((_, i) => !chosen || names[i] === chosen),
    { value, known } = combine(
      shown.map(line => valueAt(line, at)),
      by,
    );
  const ensemble = known === reporting ? by : `${by} of ${known}`,
    scope = chosen ? shortNames(names)(chosen) : ensemble;
  return (
    <figure class={chosen ? 'chart focused' : 'chart'}>
      <figcaption>
        <span>{title}</span>
        <b>{orDash(value, words)}</b>
      </figcaption>
      <div class="scale">
        <span aria-hidden="true">{words(top)}</span>
        <span class="cut-start">{known ? names.length > 1 && scope : 'unknown'}</span>
      </div>
      <div class="plot">
        <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
          {names.map((name, i) => (
            <path key={name} class={name === chosen ? 'chosen' : ''} style={{ stroke: colourOf(i) }} d={paths[i]} />
          ))}
        </svg>
        {pointed !== null && <i class="cross" style={{ left: `${pointed * 100}%` }} />}
      </div>
      {link && (
        <a class="link" href={addressOf(link[0])}>
          {link[1]}
        </a>
      )}
    </figure>
  );
}

type ChartsProps = Omit<ChartProps, 'pointed' | 'reporting'> & { marked: number | null };

export function Charts({ history, names, chosen, marked }: ChartsProps) {
  const [hovered, point] = useState<number | null>(null);
  const move = (event: PointerEvent) => {
    const plot = (event.target as Element).closest('.plot')?.getBoundingClientRect();
    if (plot) point(Math.min(1, Math.max(0, (event.clientX - plot.left) / plot.width)));
  };
  const span = spanOf(history),
    age = marked === null ? Infinity : Math.max(0, (history.at(-1)?.at ?? 0) - marked),
    pointed = hovered ?? (age <= span ? 1 - age / span : null),
    ago = pointed === null ? 0 : (1 - pointed) * span;
  const reporting = history.at(-1)?.servers.filter(server => server.znodes !== null).length ?? names.length;
  return (
    <section aria-label="Recent metrics">
      {reporting < names.length && (
        <p class="second partial">
          The current values are from only {reporting} of {names.length} servers.
        </p>
      )}
      <div class="charts" onPointerMove={move} onPointerLeave={() => point(null)}>
        {CHARTS.map(kind => (
          <Chart key={kind.title} {...kind} {...{ history, names, chosen, pointed, reporting }} />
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
