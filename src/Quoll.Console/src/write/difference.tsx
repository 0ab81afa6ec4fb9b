import { useMemo } from 'preact/hooks';
import { blocksOf, difference, shorten, type Difference } from '../difference';
import { count } from '../words';

const MAX_LINES = 1000;
const KINDS = { '': 'gap', ' ': '', '…': 'hidden', '−': 'minus', '+': 'plus' };

function Line({ sign, text, changed: [from, to] = [0, 0] }: Difference) {
  return (
    <div class={KINDS[sign]}>
      <i>{sign}</i>
      <span>
        {text.slice(0, from)}
        {to > from && <mark>{text.slice(from, to)}</mark>}
        {text.slice(to)}
      </span>
    </div>
  );
}

export function DifferenceView({ before, after }: { before: string[]; after: string[] }) {
  const lines = useMemo(() => difference(before, after), [before, after]);
  return (
    <div class="lines" tabIndex={0} role="region" aria-label="What changes">
      {lines.slice(0, MAX_LINES).map((line, i) => (
        <Line key={i} {...line} />
      ))}
      {lines.length > MAX_LINES && <Line sign="…" text={`${count(lines.length - MAX_LINES)} more lines`} />}
    </div>
  );
}

interface Version {
  title: string;
  lines: string[];
}

/** Three versions beside each other, with equal lines at the same height. On a phone they stand below each other. */
export function Versions({ base, others }: { base: Version; others: [Version, Version] }) {
  const columns: Difference[][] = [[], [], []];
  for (const block of blocksOf(
    base.lines,
    others.map(other => other.lines),
  )) {
    const versions = [block.base, ...block.others],
      height = Math.max(...versions.map(lines => lines.length));
    versions.forEach((lines, n) => {
      if (block.isSame) return columns[n]!.push(...shorten(lines));
      for (let i = 0; i < height; i++) {
        const text = lines[i],
          isKept = text !== undefined && versions.every(other => other.includes(text));
        // A line is marked in the first version if another has lost it, and in the others if they have made it.
        const isChanged = n ? !block.base.includes(text!) : !isKept;
        columns[n]!.push(text === undefined ? { sign: '', text: '' } : { sign: isChanged ? (n ? '+' : '−') : ' ', text });
      }
    });
  }
  const rows = Math.min(MAX_LINES, columns[0]!.length);
  return (
    <div class="versions">
      {[base, ...others].map(({ title }, n) => (
        <section key={title} style={{ gridRow: `span ${rows + 1}` }} aria-label={title}>
          <h3>{title}</h3>
          {columns[n]!.slice(0, rows).map((line, i) => (
            <Line key={i} {...line} />
          ))}
        </section>
      ))}
    </div>
  );
}
