import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Imported } from '../answers';
import { download, Refusal } from '../api';
import { Ask } from '../dialog';
import { below, encodePath, nameOf } from '../route';
import { plural } from '../words';
import { change } from '../writing';
import { PlanLines } from './plan';

const ENDING = '.jsonl';

/** Writes a znode and all below it to a file. */
export function ExportButton({ path }: { path: string }) {
  const [state, say] = useState('Export'),
    [trouble, tell] = useState('');
  const save = async () => {
    say('Exporting…');
    tell('');
    try {
      const url = URL.createObjectURL(await download(`export${encodePath(path)}`)),
        name = path === '/' ? 'root' : nameOf(path);
      Object.assign(document.createElement('a'), { href: url, download: name + ENDING }).click();
      setTimeout(() => URL.revokeObjectURL(url), 60_000);
      say('Exported');
    } catch (refusal) {
      say('Export');
      tell((refusal as Refusal).message);
    }
  };
  return (
    <>
      <button class="button" type="button" aria-live="polite" title="Download this subtree as JSON Lines" onClick={save}>
        {state}
      </button>
      {trouble && (
        <span class="warn" role="alert">
          {trouble}
        </span>
      )}
    </>
  );
}

/** A button that lets the user choose a file; the browser's own shows the name of a file that is not chosen yet. */
export const FileButton = ({ onPick, children }: { onPick: (file: File) => void; children: ComponentChildren }) => (
  <label class="button pick">
    {children}
    <input
      type="file"
      onChange={event => {
        const [file] = event.currentTarget.files!;
        if (file) onPick(file);
      }}
    />
  </label>
);

/** An export has the name of its znode, so that it comes back where it was. Browsers number repeated downloads. */
function destinationOf(file: File | null, path: string) {
  const name = /^(.+?)(?: ?\(\d+\))?\.jsonl$/.exec(file?.name ?? '')?.[1];
  const isOwn = !name || file?.name === `${nameOf(path)}.jsonl` || [nameOf(path), 'root'].includes(name);
  return isOwn ? path : below(path, name);
}

const countsOf = ({ created, replaced, same }: Imported) => [created, replaced, same].join();

/** Shows what an import would do before it does it. */
export function ImportZnodes({ path, close, imported }: { path: string; close: () => void; imported: (path: string) => void }) {
  const [typed, type] = useState<string | null>(null),
    [lines, read] = useState<File | null>(null),
    [plan, set] = useState<Imported | null>(null),
    [replaces, choose] = useState(false),
    [acls, chooseAcls] = useState('');
  const into = typed ?? destinationOf(lines, path),
    differ = plan ? plan.replaced + plan.skipped : 0,
    isContradictory = acls === 'replace' && differ > 0 && !replaces;
  const send = (existing: string) =>
    change<Imported>('POST', `import${encodePath(into)}?existing=${existing}${acls && existing !== 'skip' ? `&acls=${acls}` : ''}`, lines!);
  const pick = (event: Event) => {
    const [file] = (event.target as HTMLInputElement).files!;
    set(null);
    // The server gets the bytes, and refuses those that are not text. The browser would replace them.
    read(file ?? null);
  };
  const submit = async () => {
    const now = await send('plan');
    if (!(now.created + now.replaced + now.same + now.skipped)) throw new Refusal('bad-request', 'The file contains no znodes.');
    set(now);
    if (!plan) return false;
    if (countsOf(now) !== countsOf(plan))
      throw new Refusal('changed', 'The znodes have changed since the plan was shown. Check the new plan.');
    await send((differ ? replaces : acls === 'replace') ? 'replace' : 'skip');
    return into;
  };
  return (
    <Ask
      title="Import znodes"
      action={plan ? 'Import' : 'Show the plan'}
      isReady={lines !== null && !isContradictory}
      submit={submit}
      done={imported}
      close={close}
    >
      <label class="field">
        File from the Export button or from quoll export
        <input type="file" autofocus onChange={pick} />
      </label>
      <label class="field">
        Destination path for the root of the export
        <input
          required
          pattern="/.*"
          spellcheck={false}
          value={into}
          onInput={event => {
            type(event.currentTarget.value);
            set(null);
          }}
        />
      </label>
      <label class="field">
        ACLs of existing znodes
        <select
          value={acls}
          onChange={event => {
            chooseAcls(event.currentTarget.value);
            set(null);
          }}
        >
          <option value="">Replace only where the ACL in the file is stricter</option>
          <option value="keep">Keep, even if more users can then read the data</option>
          <option value="replace">Replace with the ACLs in the file</option>
        </select>
      </label>
      {plan && (
        <p role="status">
          This creates <b>{plural(plan.created, 'znode')}</b>.
          {plan.same > 0 && ` ${plural(plan.same, 'znode already exists', 'znodes already exist')} with the same data.`}
        </p>
      )}
      {plan && plan.plan.length > 0 && <PlanLines lines={plan.plan} />}
      {differ > 0 && (
        <fieldset>
          <legend class="warn">{plural(differ, 'znode exists', 'znodes exist')} with different data</legend>
          <label>
            <input type="radio" name="existing" checked={!replaces} onChange={() => choose(false)} /> Keep data and ACLs
          </label>
          <label>
            <input type="radio" name="existing" checked={replaces} onChange={() => choose(true)} /> Use the data in the file
          </label>
        </fieldset>
      )}
      {isContradictory && <p class="warn">ACLs can be replaced only together with the data. Change a choice.</p>}
    </Ask>
  );
}
