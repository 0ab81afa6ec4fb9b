import type { Job, JobRun, Settings } from '../answers';
import { serverNow } from '../api';
import { Facts } from '../parts';
import { addressOf, below } from '../route';
import { quoted } from '../undo';
import { useAnswer } from '../useAnswer';
import { clock } from '../words';
import { failuresOf, nextOf, outcomeOf } from '../work';
import { JobRuns } from './runs';

export function JobStatus({ path, job, runs }: { path: string; job: Job; runs: JobRun[] }) {
  const { last, lastSuccess, isPaused } = job,
    now = serverNow(),
    failures = failuresOf(job);
  const server = useAnswer<Settings>('servers').data?.server;
  const commandOf = (flag: string) =>
    ['quoll', 'cron', path, flag, ...(server ? ['--server', server] : [])].map(quoted).join(' ');
  const actions = isPaused ? { 'Resume it': '--resume' } : { 'Start a run now': '--run-now', 'Pause it': '--pause' };
  return (
    <>
      <Facts
        of={[
          ['Last run', last ? `${clock(last.due, now)}, ${outcomeOf(last, now)}` : 'none yet'],
          ['Last success', lastSuccess ? clock(lastSuccess, now) : 'none yet'],
          ['Failures', failures !== '' && <span class="warn">{failures}</span>],
          ['Next run', nextOf(job, now)],
          ['Schedule', <code>{`${job.schedule} (${job.timeZone})`}</code>],
          [
            'Instances',
            job.instances ? (
              <a class="link" href={addressOf('recipes', below(path, 'leader'))}>
                {job.instances}
              </a>
            ) : (
              (job.instances ?? 'hidden by an ACL')
            ),
          ],
        ]}
      />
      {runs.length > 0 && <JobRuns runs={runs} now={now} />}
      {Object.entries(actions).map(([title, flag]) => (
        <section key={flag}>
          <h2>{title}</h2>
          <pre class="command">{commandOf(flag)}</pre>
        </section>
      ))}
    </>
  );
}
