import { untrack } from 'svelte';
import { Busy, Refusal, sleep } from './http.ts';
import { ask, live } from './live.svelte.js';

/**
 * An answer of the API that is kept up to date while the component that has made it is shown.
 * @template T
 */
export class Query {
  /** @type {T | undefined} */
  data = $state.raw();
  error = $state('');
  /** The cluster has changed a while ago, and data is still of the time before. */
  behind = $state(false);

  /**
   * @param {() => unknown} path returns what to ask, or nothing
   * @param {object} [options]
   * @param {() => unknown} [options.on] returns what the answer depends on
   * @param {number} [options.every] ms after which it is asked again in any case
   * @param {number} [options.pause] the least ms between two questions
   */
  constructor(path, { on = () => live.status, every = 30_000, pause = 700 } = {}) {
    const wanted = $derived(path());
    const cause = $derived(on());
    $effect(() => {
      const job = { path: wanted, every, pause };
      Object.assign(this, { data: undefined, error: '', behind: false });
      if (!wanted) return;
      $effect(() => {
        cause;
        job.due = true;
        untrack(() => this.#refresh(job));
      });
      return () => (job.over = true);
    });
  }

  async #refresh(job) {
    if (job.busy || job.over) return;
    job.busy = true;
    clearTimeout(job.timer);
    do {
      job.due = false;
      const began = Date.now();
      await this.#fetch(job);
      // A node or a line that is slow to answer gets as long a rest.
      await sleep(job.pause + Math.min(3000, Date.now() - began) + (this.behind ? 1000 : 0));
    } while (job.due && !job.over);
    job.busy = false;
    job.timer = setTimeout(() => this.#refresh(job), job.every);
  }

  async #fetch(job) {
    const tell = (result) => job.over || Object.assign(this, result);
    const late = setTimeout(() => tell({ behind: true }), 2500);
    try {
      const data = await ask(job.path);
      job.due ||= data?.stale || data?.code === 'unknown'; // a forecast is still being worked out
      tell({ data, error: '', behind: Boolean(data?.stale) });
    } catch (error) {
      const final = error instanceof Refusal && !(error instanceof Busy);
      job.due ||= !final;
      tell(final ? { data: undefined, error: error.message, behind: false } : { behind: true });
    }
    clearTimeout(late);
  }
}
