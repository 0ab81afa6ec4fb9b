import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Made, Znode } from '../answers';
import { ask, type Refusal } from '../api';
import { textOf } from '../data';
import { merge } from '../difference';
import { UnderWay, WhyNot } from '../dialog';
import { dataOf, isBroken, linesOf, toBase64, toSave } from '../editing';
import { DISCARD, useLeaving } from '../leaving';
import { encodePath } from '../route';
import { size } from '../words';
import { change, useUser } from '../writing';
import { DifferenceView, Versions } from './difference';
import { draftOf, dropDraft, isChanged, keepDraft, textOfVersion, type Draft } from './drafts';
import { FileButton } from './files';

interface Props {
  path: string;
  /** The user has just begun to edit, and does not only pass by. */
  isNew: boolean;
  close: () => void;
  saved: (znode: Znode | Made) => void;
}

/** Edits the data of a znode: write it, look at the difference, save it if nobody was faster. */
export function Editor({ path, isNew, close, saved }: Props) {
  const [draft, setDraft] = useState(draftOf(path)!),
    [refusal, refuse] = useState<Refusal | null>(null),
    [isBusy, busy] = useState(false),
    box = useRef<HTMLDivElement>(null),
    takesFocus = useRef(isNew),
    isShown = useLeaving(isBusy);
  // The keys go on in what has just appeared.
  useEffect(() => {
    const to = box.current!.querySelector<HTMLElement>('textarea') ?? box.current!.querySelector<HTMLElement>('footer :is(input, button)');
    if (takesFocus.current) to?.focus({ preventScroll: draft.step === 'conflict' });
    if (draft.step === 'conflict') box.current!.querySelector('header')!.scrollIntoView({ block: 'nearest' });
    takesFocus.current = true;
  }, [draft.step]);
  const set = (change: Partial<Draft>) => {
    const next = { ...draft, ...change };
    // The user may have left during a save, and typed in another editor since.
    if (isShown() || draftOf(path) === draft) keepDraft(next);
    setDraft(next);
    refuse(null);
  };
  const leave = () => {
    if (isChanged(draft) && !confirm(DISCARD)) return;
    dropDraft(path);
    close();
  };
  const { read, text, file } = draft,
    before = useMemo(() => textOf(dataOf(read)) ?? '', [read]),
    bytes = useMemo(() => file ?? new TextEncoder().encode(toSave(text, before)), [file, text, before]);
  const finish = (znode: Znode | Made) => {
    if (isShown() || draftOf(path) === draft) dropDraft(path);
    saved(znode);
  };
  const save = async ({ version, czxid }: Znode): Promise<void> => {
    const data = toBase64(bytes);
    // In place, so that the editor to which the user may return during the save knows of it, too.
    draft.unconfirmed.push(data);
    busy(true);
    refuse(null);
    try {
      finish(await change<Znode | Made>('PUT', `znodes${encodePath(path)}`, { data, version, czxid }));
    } catch (error) {
      const { code, znode } = error as Refusal;
      if (code !== 'changed' || !znode) return refuse(error as Refusal);
      // Large data comes only when it is asked for.
      const isCut = znode.data === null && znode.length > 0,
        theirs = isCut ? await ask<Znode>(`znodes${encodePath(path)}?data=all`).catch(() => znode) : znode;
      const isOwn = theirs.czxid === czxid && draft.unconfirmed.includes(theirs.data!);
      if (isOwn) return theirs.data === data ? finish(theirs) : await save(theirs);
      set({ step: 'conflict', theirs });
    } finally {
      busy(false);
    }
  };
  const parts = {
    draft,
    set,
    bytes,
    isBusy,
    save,
    leave,
    hint: isBroken(text, before) && !file ? 'The data is no longer valid JSON.' : '',
  };
  return (
    <div ref={box}>
      {draft.step === 'write' && <Write {...parts} />}
      {draft.step === 'review' && <Review {...parts} />}
      {draft.step === 'conflict' && <Conflict {...parts} />}
      <WhyNot refusal={refusal} />
    </div>
  );
}

interface StepProps {
  draft: Draft;
  set: (change: Partial<Draft>) => void;
  /** What would be saved. */
  bytes: Uint8Array;
  isBusy: boolean;
  save: (over: Znode) => void;
  leave: () => void;
  hint: string;
}

function Write({ draft, set, leave, hint }: StepProps) {
  const { before, text, read } = draft,
    review = () => isChanged(draft) && set({ step: 'review' });
  const choose = async (chosen: File) => set({ file: new Uint8Array(await chosen.arrayBuffer()), step: 'review' });
  const file = <FileButton onPick={choose}>{before === null ? 'Choose the new data…' : 'From a file…'}</FileButton>;
  return (
    <div class="viewer">
      <header>
        <span>Version {read.version}</span>
        <span class={hint && 'warn'}>{hint || (before === null ? size(read.length) : 'Ctrl+Enter to review your changes')}</span>
      </header>
      {before === null ? (
        <p class="second">This data cannot be edited as text. You can replace it from a file.</p>
      ) : (
        <textarea
          class="edit"
          aria-label="Data"
          spellcheck={false}
          value={text}
          onInput={event => set({ text: event.currentTarget.value })}
          onKeyDown={event => {
            if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) review();
          }}
        />
      )}
      <footer class="tools">
        {before === null ? (
          file
        ) : (
          <button class="button main" disabled={!isChanged(draft)} onClick={review}>
            Show the difference
          </button>
        )}
        <button class="button" onClick={leave}>
          Cancel
        </button>
        {before !== null && file}
      </footer>
    </div>
  );
}

function Review({ draft, set, bytes, isBusy, save, hint }: StepProps) {
  const { read, file } = draft,
    { name, until } = useUser();
  const before = useMemo(() => linesOf(dataOf(read)), [read]),
    after = useMemo(() => linesOf(bytes), [bytes]);
  return (
    <div class="viewer">
      <header>
        <span>
          Version {read.version} → {read.version + 1}
        </span>
        <span class={hint && 'warn'}>{hint || 'Saving fails if another client has changed the data'}</span>
      </header>
      <DifferenceView before={before} after={after} />
      <footer class="tools">
        <button class="button main" disabled={isBusy} onClick={() => save(read)}>
          Save
        </button>
        <button class="button" disabled={isBusy} onClick={() => set({ step: 'write', file: null })}>
          Back
        </button>
        <UnderWay isBusy={isBusy} />
        <span class="third">
          {size(bytes.length)}
          {file && ' (the chosen file)'} will be saved.{' '}
          {until ? `You are signed in as ${name}.` : 'Editing has ended, so Save first asks you to enable it.'}
        </span>
      </footer>
    </div>
  );
}

function Conflict({ draft, set, bytes, isBusy, save, leave }: StepProps) {
  const { read, file } = draft,
    theirs = draft.theirs!,
    isNamesake = theirs.czxid !== read.czxid;
  const [base, other, mine] = useMemo(
    () => [dataOf(read), dataOf(theirs), bytes].map(linesOf) as [string[], string[], string[]],
    [read, theirs, bytes],
  );
  const both = useMemo(() => (file || draft.before === null ? null : merge(base, other, mine)), [base, other, mine]);
  const rebase = { read: theirs, before: textOfVersion(theirs), theirs: null };
  return (
    <div class="viewer">
      <header>
        <span class="warn">
          Another client has {isNamesake ? 'deleted the znode, and created it again' : `saved version ${theirs.version}`}. Your edit is not
          saved yet.
        </span>
      </header>
      <Versions
        base={{ title: `Version ${read.version}, which you read`, lines: base }}
        others={[
          { title: `Version ${theirs.version}${isNamesake ? ' of the new znode' : ''}, theirs`, lines: other },
          { title: 'Yours', lines: mine },
        ]}
      />
      <footer class="tools">
        {both && (
          <button class="button main" disabled={isBusy} onClick={() => set({ ...rebase, text: both.join('\n'), step: 'review' })}>
            Merge both versions
          </button>
        )}
        {/* The edit is still based on the old version, so its next save comes back here. */}
        <button class="button" disabled={isBusy} onClick={() => set({ step: file ? 'review' : 'write' })}>
          Continue editing
        </button>
        <button class="button" disabled={isBusy} onClick={() => save(theirs)}>
          Overwrite their version
        </button>
        <button class="button" disabled={isBusy} onClick={leave}>
          Keep their version
        </button>
        <UnderWay isBusy={isBusy} />
      </footer>
    </div>
  );
}
